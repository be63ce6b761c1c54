version: 1
name: charlie
role: member
seed: 2094a970ff7c445b5c087553703ef1efbea78ad8a82c13f304a5ebd26da42308
