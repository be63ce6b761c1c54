version: 1
name: alice
role: member
seed: c9fef2541634010db0efce783b3189569e7a8d4f0c21f9096817868e0b66ce20
