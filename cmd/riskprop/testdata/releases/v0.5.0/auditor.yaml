# The auditor reads what everybody may read, and writes nothing.
version: 1
passphrase_file: passphrase
name: auditor
identity: auditor/identity.yaml
consortium: consortium.yaml
servers: [tls://127.0.0.1:4222]
log: RISK                           # its name, the same at all parties
ca: nats/ca.pem
