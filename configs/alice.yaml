# Where the party of alice finds what it needs. Of interest to nobody but alice. Paths are relative to this file.
version: 1
name: alice
identity: alice/identity.yaml       # made by riskprop init; nobody else may read it
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
monitor: [http://127.0.0.1:8222]     # for riskprop doctor, where it can be reached
data: data/alice                    # accounts.csv and transactions.csv
scores: scores/alice                # results go to scores/alice/<session>/scores.csv
hub_limit: 100                      # the method neighbourhood lowers the scores of accounts with more counterparties
# allow_different_amounts: [bob]    # only if that bank uses other exchange rates; it must list this bank too
# Behind a firewall (wss://, proxy) or on a provider's servers (creds), see docs/nats.md.
