# PaySim, the simulation of mobile money by Lopez-Rojas et al. (2016). A step is an hour. There is one
# operator, so the accounts are dealt out to banks.
version: 1
decimal: "."
transactions:
  source: nameOrig
  destination: nameDest
  amount: amount
  time: step
  kind: type
  label: isFraud
time: {layout: hours, period: 32d, margin: 0}    # the whole log is one period
cash: {in: [CASH_IN], out: [CASH_OUT], account: source}
