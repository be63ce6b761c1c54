version: 1
transactions: {source: Payer, source_bank: From, destination: Payee, destination_bank: To, amount: Amount, time: Date}
accounts: {id: Account, score: Score}
time: {layout: YYYY-MM-DD, period: month}
