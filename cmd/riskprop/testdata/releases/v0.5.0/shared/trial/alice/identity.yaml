version: 1
name: alice
role: member
seed: 4c9bdfe0b9acae4cb6a3aa770059d9020f77ac0f01a5f9cca6aab4be268584ad
