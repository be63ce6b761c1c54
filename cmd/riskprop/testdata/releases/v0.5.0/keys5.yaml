version: 2
kind: keygen
session: keys5
key_bits: 256
batch: 8
kappa: 40
trial_to: 20000
