version: 1
transactions:
  {source: Payer, source_bank: From, destination: Payee, destination_bank: To, amount: Amount, time: Date, kind: Kind}
accounts: {id: Account}
time: {layout: YYYY-MM-DD, period: month}
cash: {in: [cash]}
