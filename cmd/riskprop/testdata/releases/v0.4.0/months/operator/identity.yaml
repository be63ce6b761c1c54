version: 1
name: operator
role: operator
seed: 6524892f64aaef0d0bbce9c611efbf4e26639cae57c527aed391b247b37eb309
