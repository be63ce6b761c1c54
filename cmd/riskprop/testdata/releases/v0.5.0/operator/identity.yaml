version: 1
name: operator
role: operator
seed: 2ec56ab3a8dbaaff3408ae88596b2818be759817508883c1fb143dd2f978d3e5
