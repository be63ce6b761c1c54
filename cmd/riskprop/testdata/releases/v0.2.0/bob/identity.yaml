version: 1
name: bob
role: member
seed: bc8e2b68cceb37de727f97102b4cfb060f6d289e583e895c8f7551246ff989e1
