# The trial's session, the same at all parties. All keys: docs/configuration.md.
version: 3
kind: propagate
session: trial
key_bits: 256
threshold: 1
method: neighbourhood
alert_share: 0.5
