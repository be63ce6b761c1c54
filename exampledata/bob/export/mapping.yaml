# Bob exports the statements of all accounts, so a payment between two of them is there twice.
version: 1
decimal: ","
transactions:
  account: Konto
  counterparty: Gegenkonto
  amount: Betrag
  direction: Soll/Haben
  time: Buchungstag
  kind: Buchungstext
reversals: {Buchungstext: [Storno]}
accounts: {id: Konto, score: Risiko}

# The same at all banks, except for the layout.
time: {layout: DD.MM.YY, period: month, start: 2026-10-01, end: 2026-12-31, zone: Europe/Amsterdam}
banks:
  ALICNL2A: alice
  BOBBDEFF: bob
  DE99990000: bob                    # German IBANs have a bank code, not the start of the BIC
  CHARNL2A: charlie
