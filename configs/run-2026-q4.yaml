# A propagation with the key of keys-2026. A key can serve many, but only one for each keeps them apart: see party/SECURITY.md.
# A session's id is never used again.
version: 2
kind: propagate
session: run-2026-q4
key_session: keys-2026
deadline: DEADLINE                   # such as 2026-12-31T18:00:00Z, or "10d after 2026-12": who waits then ends the session
periods: 3                           # those of the example data; with your own take 1, since more find fewer launderers
iterations: 3
delta: 0.8
noise: 0                             # exact scores, for the example data; with real ones take 0.05: see docs/disclosure.md
grace: 1m                            # how long the opening of the scores waits for silent banks
rules: own_funds                     # or reference: cash does not count, and without income a score shrinks
# leave_out: [wages]                 # kinds of transactions that do not count
outside: income                      # money from banks that do not take part counts, with a score of 0; or ignore
covers: 2026-Q4                      # what the data are about
max_runs: 0                          # 2: a third session that covers the same does not begin; each reveals more
min_sources: 0                       # 3: scores of accounts with only one or two payers at other banks stay closed
mismatch: ignore                     # or fail: where two banks list different transactions with each other
# max_unmatched: 0.2                 # fail if only one of two banks lists more than this share of their edges or money
