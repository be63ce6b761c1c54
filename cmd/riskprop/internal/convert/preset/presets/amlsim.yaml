# AMLSim, the simulator of IBM: transactions.csv as scripts/convert_logs.py writes it. The file names
# no banks.
version: 1
decimal: "."
transactions:
  source: orig_acct
  destination: bene_acct
  amount: base_amt
  time: tran_timestamp
  kind: tx_type
  label: is_sar
time: {layout: "YYYY-MM-DDThh:mm:ssZ", period: 90d, margin: 0}
cash: {in: [CASH-IN], out: [CASH-OUT], account: source}
