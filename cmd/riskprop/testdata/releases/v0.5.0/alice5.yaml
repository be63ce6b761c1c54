# Where the party of alice finds what it needs. Of interest to nobody but alice. Paths are relative to this file.
version: 1
passphrase_file: passphrase
name: alice
identity: alice/identity.yaml       # made by riskprop init; nobody else may read it
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
# monitor: [http://127.0.0.1:8222]     # for riskprop doctor, where it can be reached
data: books/MONTH/alice
scores: results/alice
# hub_limit: 100                      # the method neighbourhood lowers the scores of accounts with more counterparties
keys: keys/alice                    # only for sessions of version 2: imported backups of key shares
# Behind a firewall (wss://, proxy) or on a provider's servers (creds), see docs/nats.md.
