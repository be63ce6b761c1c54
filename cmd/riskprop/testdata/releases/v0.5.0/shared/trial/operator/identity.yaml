version: 1
name: operator
role: operator
seed: d56da10416e8f41d89e9971ba644b3187f24cd3198a9242b3452b73a0d0f7df3
