version: 1
name: charlie
role: member
seed: 2f1f8c981ffc08426255f05bb758a6b47800e911044ccf9e3fa6bd97c763f036
