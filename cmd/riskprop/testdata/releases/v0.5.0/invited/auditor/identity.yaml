version: 1
name: auditor
role: auditor
seed: 2db0a9f9bbffb7f060fd5f5ee95c38e65d2b89857a172b353e757f2c1a01d607
