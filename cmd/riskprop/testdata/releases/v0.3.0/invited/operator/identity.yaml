version: 1
name: operator
role: operator
seed: b08d4fea65ee619e6add0c29b252e23b9c7cc55a39cf1835753834a05b0f6925
