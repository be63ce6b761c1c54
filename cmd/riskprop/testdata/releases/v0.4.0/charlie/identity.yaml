version: 1
name: charlie
role: member
seed: f4e96e924c5748016d01d74c5bf0c05781d012998ef4ae7b53e0b1ac28ce1479
