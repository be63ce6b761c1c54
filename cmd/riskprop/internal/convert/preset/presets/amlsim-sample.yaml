# The sample data of AMLSim, the simulator of IBM: transactions.csv with times that are numbers of days.
# The file names no banks.
version: 1
decimal: "."
transactions:
  source: SENDER_ACCOUNT_ID
  destination: RECEIVER_ACCOUNT_ID
  amount: TX_AMOUNT
  time: TIMESTAMP
  kind: TX_TYPE
  label: IS_FRAUD
time: {layout: days, period: 30d, margin: 0}
cash: {in: [CASH-IN], out: [CASH-OUT], account: source}
