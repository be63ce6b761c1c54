# A pilot on past months: the terms of neighbourhood.yaml, which explains them, without its
# deadline. A month can therefore run at any time.
version: 5
kind: propagate
session: neighbourhood-MONTH
grace: 30m
key_bits: 2048
method: neighbourhood
mean_score: 0.01
min_amount: 10
alert_share: 0.02                    # release scores for at most 2 % of each bank's accounts
covers: MONTH
max_runs: 1
max_unmatched: 0.2
# Give every member a ceiling, a little above its number of accounts. Otherwise made-up accounts raise its 2 %.
# max_accounts:
#   alice: 1200000
#   bob: 50000
#   charlie: 300000
