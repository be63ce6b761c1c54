version: 1
name: operator
role: operator
seed: aadb6f121eb7eb1553ab926c1b1b78976a8961a9ca8736fbf1d6088cd90b0445
