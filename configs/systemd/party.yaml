# A bank's configuration for riskprop-party@.service. It lies beside the secrets, to which the service cannot
# write: what it has to remember goes to the folder state.
version: 1
name: alice
identity: identity.yaml             # made by riskprop init --passphrase
passphrase_file: passphrase
consortium: /etc/riskprop/consortium.yaml
servers: [tls://nats-1.example.com:4222, tls://nats-2.example.com:4222, tls://nats-3.example.com:4222]
ca: /etc/riskprop/ca.pem             # not needed for a public authority
data: /var/lib/riskprop/data/MONTH/alice # the bank's own jobs make a folder for each month, such as data/2026-11/alice
scores: /var/lib/riskprop/scores
hub_limit: 100
state: /var/lib/riskprop/state
metrics: 127.0.0.1:9101
metrics_folder: /var/lib/prometheus/node-exporter # for alerts on a killed or failed party
