version: 1
name: auditor
role: auditor
seed: 0863743087c8bd0ccbb9454fbb099121951c9a3675bf9d39104e1b607b211427
