version: 1
name: operator
role: operator
seed: baa43a8171574059d4003e92236721de27f9afee64c14ed4fc893fc038787055
