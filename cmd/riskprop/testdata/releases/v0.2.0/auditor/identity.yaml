version: 1
name: auditor
role: auditor
seed: f5f1c4d3cab52d411c8dc5e008b8e3c5a79852a84989b66a6518308ea07517c6
