# SAML-D, the synthetic data of Oztas et al., Enhancing Anti-Money Laundering: Development of a
# Synthetic Transaction Monitoring Dataset (2023). They name no banks. Amounts are
# taken to be in one currency: there are no rates for the columns with currencies.
version: 1
decimal: "."
transactions:
  source: Sender_account
  destination: Receiver_account
  amount: Amount
  time: Date
  kind: Payment_type
  label: Is_laundering
ignore: {Payment_currency: "*", Received_currency: "*"}
time: {layout: YYYY-MM-DD, period: month, margin: 0}
cash: {in: [Cash Deposit], out: [Cash Withdrawal]}
