# The keys for proxies, providers and workers. Nothing connects with this file.
version: 1
name: bob
identity: bob/identity.yaml
consortium: consortium.yaml
servers: [wss://127.0.0.1:4222/nats]
creds: bob.creds
proxy: https://127.0.0.1:4222
proxy_user: bob
proxy_password_file: passphrase
proxy_ca: proxy.pem
data: books/MONTH/bob
scores: results/bob
workers:
  servers: [tls://127.0.0.1:4222]
  ca: workers/ca.pem
  credentials: workers/party.nk
  jobs: 8
