version: 1
name: alice
role: member
seed: 4bbd91fa1506334254e95c61a3bb6e56f21ccb6526033e6894f50e692f20ac3b
