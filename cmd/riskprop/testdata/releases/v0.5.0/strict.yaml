version: 2
kind: propagate
session: strict-MONTH
key_session: keys5
periods: 1
delta: [0.5]
max_unmatched: 0.01
