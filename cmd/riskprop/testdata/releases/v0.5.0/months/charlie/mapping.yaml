version: 1
time: {period: month}
sources:
  - name: sepa
    transactions:
      id: Id
      source: Payer
      source_bank: From
      destination: Payee
      destination_bank: To
      amount: Amount
      currency: Currency
      time: Date
    time: {layout: YYYY-MM-DD}
  - name: teller
    transactions: {account: Account, amount: Deposit, time: Day}
    time: {layout: YYYY-MM-DD}
    cash: all
