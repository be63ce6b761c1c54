# Configuration of the auditor auditor. Paths are relative to this file. All keys: docs/configuration.md.
version: 1
name: "auditor"
identity: identity.yaml
invitation: accepted-invitation.txt # consortium, servers, CA and log; riskprop join replaces it
