# Configuration of the operator operator. Paths are relative to this file. All keys: docs/configuration.md.
version: 1
name: "operator"
identity: identity.yaml
# monitor: [http://127.0.0.1:8222] # the servers' monitoring ports, for riskprop doctor and log watch
# metrics: 127.0.0.1:9101          # Prometheus metrics of riskprop log watch
invitation: accepted-invitation.txt # consortium, servers, CA and log; riskprop join replaces it
