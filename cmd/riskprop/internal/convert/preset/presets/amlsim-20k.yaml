# The samples in AMLSim's repository: transactions.csv and nodes.csv of sample/20K_*.tgz. They name no
# banks. All payments are in one period.
version: 1
decimal: "."
transactions:
  source: sourceNodeId
  destination: targetNodeId
  amount: value
  time: time
accounts:
  id: nodeid
  label: isFraud
time: {layout: days, period: 150d, margin: 0}
