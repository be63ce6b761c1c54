version: 1
decimal: ","
encoding: windows-1252
missing: ["0000"]
transactions:
  account: Account
  counterparty: Counterparty
  counterparty_bank: BIC
  amount: Amount
  direction: Side
  currency: Currency
  time: Date
  time_of_day: Time
  kind: Purpose
accounts: {id: Customer, business: Business}
direction: {debit: [out], credit: [in]}
skip: {Status: ["rej*"]}
reversals: {Status: [returned]}
time:
  layout: DD.MM.YYYY
  period: month
  start: 2099-01-01
  end: 2099-01-31
  margin: 3d
  zone: Europe/Amsterdam
  export_zone: UTC
rates: {EUR: 1, USD: 0.92}
banks: {ALICNL2A: alice, BOBBNL2A: bob}
cash: {in: [cash], out: [atm]}
