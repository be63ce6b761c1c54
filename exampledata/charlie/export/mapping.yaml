# Charlie's warehouse writes Parquet, with decimals and timestamps in UTC.
version: 1
transactions:
  source: debtor_iban
  source_bank: debtor_agent
  destination: creditor_iban
  destination_bank: creditor_agent
  amount: amount
  time: booked_at
accounts: {id: iban, score: aml_score}

# The same at all banks, except for the layout.
time: {layout: YYYY-MM-DD, period: month, start: 2026-10-01, end: 2026-12-31, zone: Europe/Amsterdam}
banks:
  ALICNL2A: alice
  BOBBDEFF: bob
  DE99990000: bob                    # German IBANs have a bank code, not the start of the BIC
  CHARNL2A: charlie
