version: 2
kind: propagate
session: flow-MONTH
key_session: keys5
deadline: 20d after MONTH
method: flow
periods: 1
iterations: 2
delta: 0.5
covers: MONTH
leave_out: [wages]
max_unmatched: 50%
