# Configuration of operator in a trial. Paths are relative to this file. All keys: docs/configuration.md.
version: 1
name: "operator"
identity: identity.yaml
consortium: consortium.yaml
session: session.yaml
servers:
  - "nats://127.0.0.1:4222"
shared_account: true # a login comes from NATS_USER and the like, or from files: see docs/nats.md
log: TRIAL-4VCRF2
