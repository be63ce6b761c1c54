version: 1
name: operator
role: operator
seed: 5a3344f3641bdbe65dd4fb0a98c71b1ccb4780511fa5c00924b8b17770157e03
