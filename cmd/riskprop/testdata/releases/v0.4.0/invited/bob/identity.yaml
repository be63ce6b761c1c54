version: 1
name: bob
role: member
seed: 5e829dd65b91b0a21a0c599b91e91d5b135470891f8703f19a01d65cefd3e36b
