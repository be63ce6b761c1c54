version: 1
kind: keygen
session: keys
key_bits: 256
batch: 8
kappa: 40
trial_to: 20000
