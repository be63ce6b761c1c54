# A single run. All members use this very file; what it says is signed by all in the first round.
# A session's id is never used again.
version: 5
kind: propagate
session: run-2026-q4
deadline: DEADLINE                   # such as 2026-12-31T18:00:00Z, or "10d after 2026-12": who waits then ends the session
key_bits: 2048                       # of the key that the session generates for itself
periods: 3                           # those of the example data; with your own take 1, since more find fewer launderers
iterations: 3
delta: 0.8
alert_share: 0.02                    # release scores for at most 2 % of each bank's accounts; without it, for all
grace: 1m                            # how long the opening of the scores waits for silent banks
rules: own_funds                     # or reference: cash does not count, and without income a score shrinks
# leave_out: [wages]                 # kinds of transactions that do not count
outside: income                      # money from banks that do not take part counts, with a score of 0; or ignore
covers: 2026-Q4                      # what the data are about
max_runs: 0                          # 2: a third session that covers the same does not begin; each reveals more
min_sources: 0                       # 3: scores of accounts with only one or two payers at other banks stay closed
mismatch: ignore                     # or fail: where two banks list different transactions with each other
# max_unmatched: 0.2                 # fail if only one of two banks lists more than this share of their edges or money
#                                    # (if unset: 0.2, once ten edges are unmatched)
