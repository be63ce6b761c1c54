version: 1
name: auditor
role: auditor
seed: d7f7be59097fbe6fe1d4d2044686a7918348115a4cb46c18f8db59f26ad2db83
