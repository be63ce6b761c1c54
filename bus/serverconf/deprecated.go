package serverconf

// AccountsGuide and ScriptGuide are the outdated server setup instructions of release 0.1.0. They
// cannot be corrected, because the value of an exported constant is part of the API.
//
// Deprecated: Use [AccountsInstructions] and [ScriptInstructions].
const (
	AccountsGuide = `Put this file beside the configuration of each server, which includes it among its other accounts:
  accounts { include "accounts.conf" }
Servers that are running read it at SIGHUP.
If a server has no accounts so far, give its other clients one first: otherwise they lose their streams.
` + releasedRequirements

	ScriptGuide = "" +
		`Run this script where nsc has the operator of the servers. It makes accounts, and writes a JWT for each party,
which names the file in its configuration (jwt: alice.jwt).
Then bring the accounts to the servers: nsc push --all, or a new configuration if they have a memory resolver.
The script adds what is missing, and changes nothing that is there. If a party has left or has a new key, delete
its user first: nsc delete user --revoke --account RISKPROP-bob --name bob
` + releasedRequirements

	releasedRequirements = `The servers need
  nats-server 2.14 or newer,
  jetstream { sync_interval: always }, or a power failure loses records that they have acknowledged,
  max_payload: 8MB, because records have up to 2 MB,
  tls with TLS 1.3 for clients, which have no certificates.`
)
