# Where the party of bob finds what it needs. Of interest to nobody but bob. Paths are relative to this file.
version: 1
passphrase_file: passphrase
name: bob
identity: bob/identity.yaml       # made by riskprop init; nobody else may read it
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
# monitor: [http://127.0.0.1:8222]     # for riskprop doctor, where it can be reached
data: books/MONTH/bob
scores: results/bob
# hub_limit: 100                      # the method neighbourhood lowers the scores of accounts with more counterparties
keys: keys/bob                    # only for sessions of version 2: imported backups of key shares
