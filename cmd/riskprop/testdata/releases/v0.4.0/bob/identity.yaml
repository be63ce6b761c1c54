version: 1
name: bob
role: member
seed: 4d6a41328e3541c14d39f358c615dad6110d5c8add365bad7f22a87c85f059c5
