version: 1
name: auditor
role: auditor
seed: d3a3d887fc8313e4a8663f67dc5d9e39ddd0b83de8a2b93359589d2bc28dc529
