# AMLworld, the synthetic data of Altman et al., Realistic Synthetic Financial Transactions for
# Anti-Money Laundering Models (2023): HI-Small_Trans.csv and the like, with or without the accounts.
version: 1
decimal: "."
transactions:
  source_bank: From Bank
  source: column 3        # the header has Account twice
  destination_bank: To Bank
  destination: column 5
  amount: Amount Received
  currency: Receiving Currency
  time: Timestamp
  kind: Payment Format
  label: Is Laundering
accounts:
  bank: Bank ID           # without the zeros that the transactions have
  id: Account Number
bank_zeros: strip
time: {layout: "YYYY/MM/DD hh:mm", period: 30d, margin: 0}    # the small and medium sets are one period
cash: {in: [Cash]}
# In US dollars, as the data themselves convert.
rates:
  US Dollar: 1
  Australian Dollar: 0.707814
  Bitcoin: 11881.623
  Brazil Real: 0.177101
  Canadian Dollar: 0.757978
  Euro: 1.171783
  Mexican Peso: 0.047297
  Ruble: 0.012853
  Rupee: 0.013616
  Saudi Riyal: 0.266588
  Shekel: 0.296121
  Swiss Franc: 1.092896
  UK Pound: 1.291656
  Yen: 0.009488
  Yuan: 0.149307
