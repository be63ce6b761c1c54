version: 1
kind: propagate
session: run-MONTH
key_session: keys
deadline: 20d after MONTH
periods: 1
iterations: 2
delta: 0.5
covers: MONTH
leave_out: [wages]
