# Where the party of bob finds what it needs. Of interest to nobody but bob. Paths are relative to this file.
version: 1
name: bob
identity: bob/identity.yaml       # made by riskprop init; nobody else may read it
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
monitor: [http://127.0.0.1:8222]     # for riskprop doctor, where it can be reached
data: data/bob                    # accounts.csv and transactions.csv
scores: scores/bob                # results go to scores/bob/<session>/scores.csv
hub_limit: 100                      # the method neighbourhood lowers the scores of accounts with more counterparties
