version: 1
name: charlie
role: member
seed: 7aa66ac7151ea5d35350cbd9b1f281362b3320e722171ce0c8fd2a567dde4185
