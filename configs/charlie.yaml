# Where the party of charlie finds what it needs. Of interest to nobody but charlie. Paths are relative to this file.
version: 1
name: charlie
identity: charlie/identity.yaml       # made by riskprop init; nobody else may read it
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
monitor: [http://127.0.0.1:8222]     # for riskprop doctor, where it can be reached
data: data/charlie                    # accounts.csv and transactions.csv
scores: scores/charlie                # results go to scores/charlie/<session>/scores.csv
hub_limit: 100                      # the method neighbourhood lowers the scores of accounts with more counterparties
