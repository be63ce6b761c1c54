# The operator keeps the servers and creates the log. It holds no data and no share of a key.
version: 1
passphrase_file: passphrase
name: operator
identity: operator/identity.yaml
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
# monitor: [http://127.0.0.1:8222]    # where doctor and log watch see that a server refuses writes
