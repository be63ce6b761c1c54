package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Workers says how a party or one of its workers reaches their server inside the bank.
type Workers struct {
	Servers     []string // tls://host:port
	CA          string   // file with the certificate of the servers' authority; empty: the system's roots
	Credentials string   // private file with the seed of a NATS user
	Jobs        int      // how many jobs the party keeps under way; 0: the default
}

const maxJobs = 1024

// Validate returns an error if a server's address is malformed, or if something is missing.
func (w Workers) Validate() error {
	if len(w.Servers) == 0 || w.Credentials == "" {
		return errors.New("workers need a server and credentials: see riskprop worker-config")
	}
	if seedPattern.MatchString(w.Credentials) { // errors would quote it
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

// workers is the section of a party whose log is on the given servers.
func (m *mapping) workers(log []string) *Workers {
	w := &Workers{CA: m.pathOr("ca"), Credentials: m.path("credentials")}
	w.Servers = m.texts("servers", maxServers, func(server string) error {
		if slices.ContainsFunc(log, func(s string) bool { return strings.EqualFold(s, server) }) {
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
