version: 1
name: charlie
role: member
seed: 10c10733ea5f789b7df5e72a1a7cc25ed9401a8089397318e1a28bb077489bdd
