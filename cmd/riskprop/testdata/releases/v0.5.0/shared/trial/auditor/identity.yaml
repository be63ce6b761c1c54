version: 1
name: auditor
role: auditor
seed: 3d57a7cced3032e50b37281e0a4780f071b61cb98218a244d67e53e6c85f111e
