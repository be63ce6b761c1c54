# The files of the reference implementation, tno.mpc.protocols.risk_propagation: nodes_NAME.csv and
# transactions_NAME_period0.csv and so on. Prepare one bank at a time, with --bank.
version: 1
decimal: "."
transactions:
  source: id_source
  source_bank: bank_source
  destination: id_destination
  destination_bank: bank_destination
  amount: amount
accounts:
  id: id
  score: risk_score
time: {in_file_name: _period}
