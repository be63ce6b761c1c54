package clitest

import (
	"strings"
	"testing"

	"riskprop/party/partytest/hermetic"
)

// StockServer is the import path of the unmodified nats-server.
const StockServer = "github.com/nats-io/nats-server/v2"

// Build builds the package at path and returns the location of its binary. It uses "go run", which
// caches the binary, to avoid relinking.
func Build(t testing.TB, path string) string {
	t.Helper()
	var out []byte
	var err error
	for range 2 { // the first run may print a temporary path; the second prints the cached one
		if out, err = hermetic.Go("run", "-exec", "echo", path).Output(); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	return strings.TrimSpace(string(out))
}
