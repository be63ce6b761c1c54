package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Workers configures the connection of a party or its workers to the bank's internal NATS server.
type Workers struct {
	Servers     []string // server addresses, in the form tls://host:port
	CA          string   // path of the servers' CA certificate; empty for the system roots
	Credentials string   // private file with the seed of a NATS user
	Jobs        int      // number of jobs the party keeps in flight; 0 for the default
}

const maxJobs = 1024

// Validate returns an error if the servers or credentials are missing or malformed.
func (w Workers) Validate() error {
	if len(w.Servers) == 0 || w.Credentials == "" {
		return errors.New("workers need a server and credentials: see riskprop worker-config")
	}
	if seedPattern.MatchString(w.Credentials) { // a seed used as a path would leak into error messages
		return errors.New("the credentials are a secret seed: write the path of its file")
	}
	for i, server := range w.Servers {
		if err := checkWorkersServer(server); err != nil {
			return fmt.Errorf("server %d of the workers: %w", i+1, err)
		}
	}
	return nil
}

func checkWorkersServer(text string) error {
	if address, err := bareURL(text); err != nil || address.Scheme != "tls" || address.Path != "" {
		return errors.New("this must be an address with TLS, a host and a port, and no login, " +
			"such as tls://workers.bank.example:4333")
	}
	return nil
}

// workers reads the "workers" section. It rejects the consortium's servers, listed in logServers,
// because the jobs sent to workers reveal the bank's data.
func (m *yamlMap) workers(logServers []string) *Workers {
	w := &Workers{CA: m.pathOr("ca"), Credentials: m.path("credentials")}
	w.Servers = m.texts("servers", maxServers, func(server string) error {
		if slices.ContainsFunc(logServers, func(s string) bool { return strings.EqualFold(s, server) }) {
			return errors.New("this is a server of the consortium, and jobs reveal the bank's data: " +
				"see riskprop worker-config")
		}
		return checkWorkersServer(server)
	})
	if m.has("jobs") {
		w.Jobs = int(m.count("jobs", maxJobs))
	}
	return w
}
