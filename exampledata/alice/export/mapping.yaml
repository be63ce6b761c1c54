# Alice's payment system lists each order with payer, payee and status. A reversal is negative.
version: 1
transactions:
  source: Payer IBAN
  source_bank: Payer BIC
  destination: Payee IBAN
  destination_bank: Payee BIC
  amount: Amount
  currency: Currency
  time: Booking date
  kind: Type
skip: {Status: [rejected]}
cash: {in: [cash deposit]}
accounts: {id: IBAN, score: Risk score}

# The same at all banks, except for the layout.
time: {layout: DD-MMM-YYYY, period: month, start: 2026-10-01, end: 2026-12-31, zone: Europe/Amsterdam}
banks:
  ALICNL2A: alice
  BOBBDEFF: bob
  DE99990000: bob                    # German IBANs have a bank code, not the start of the BIC
  CHARNL2A: charlie
