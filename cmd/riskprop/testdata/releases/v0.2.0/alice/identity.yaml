version: 1
name: alice
role: member
seed: 8dbe1b398f3f5aebcedc91f42510541a7374a4f0cf7e7f06a75728dd1d38312e
