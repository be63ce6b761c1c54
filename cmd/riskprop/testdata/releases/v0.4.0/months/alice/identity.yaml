version: 1
name: alice
role: member
seed: 9ae0940afa290b6e26db44911e1e4ada43765d9bcd51f66799d2e8017d91a90b
