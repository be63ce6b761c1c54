version: 1
name: dave
role: member
seed: 1eef5b0223e38d1cf04e12b9bb54ff8b38e158d56397e13ab844df7b4c4f8e32
