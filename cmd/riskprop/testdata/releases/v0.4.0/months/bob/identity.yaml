version: 1
name: bob
role: member
seed: abc4980e7f47f66abd7ee65646d5dbb74f8f9ff90199045ffeaeb42b9b580785
