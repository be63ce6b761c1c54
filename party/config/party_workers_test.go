package config_test

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"riskprop/party/config"
)

func TestWorkers(t *testing.T) {
	const party = "version: 1\nname: alice\nidentity: i\nconsortium: c\nservers: [tls://log.example:4222]\nworkers:\n"
	const server, credentials = "  servers: [tls://w.example:4333]\n", "  credentials: party.nk\n"
	p, err := config.ParseParty("etc/party.yaml", []byte(party+server+credentials+"  ca: ca.pem\n  jobs: 64\n"))
	want := config.Workers{Servers: []string{"tls://w.example:4333"}, CA: filepath.Join("etc", "ca.pem"),
		Credentials: filepath.Join("etc", "party.nk"), Jobs: 64}
	if err != nil || !reflect.DeepEqual(*p.Workers, want) || want.Validate() != nil {
		t.Errorf("%+v, %v", p, err)
	}
	for section, key := range map[string]string{
		"":          "workers",
		server:      "workers.credentials",
		credentials: "workers.servers",
		credentials + "  servers: [nats://127.0.0.1:4333]\n":            "workers.servers",
		credentials + "  servers: [tls://LOG.example:4222]\n":           "workers.servers",
		credentials + "  servers: [\"tls://me:hunter2@w.example:1\"]\n": "workers.servers",
		credentials + server + "  jobs: 1025\n":                         "workers.jobs",
		credentials + server + "  identity: identity.yaml\n":            "identity",
	} {
		_, err := config.ParseParty("party.yaml", []byte(party+section))
		if err == nil || !strings.Contains(err.Error(), key) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", section, err)
		}
	}
}
