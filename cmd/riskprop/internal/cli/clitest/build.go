package clitest

import (
	"strings"
	"testing"

	"riskprop/party/partytest/hermetic"
)

// StockServer is the package of the unmodified nats-server.
const StockServer = "github.com/nats-io/nats-server/v2"

// Build returns the path of a package's binary. go run keeps that in the build cache, so it
// is linked only once.
func Build(t testing.TB, path string) string {
	t.Helper()
	var out []byte
	var err error
	for range 2 { // the run that links uses a temporary copy
		if out, err = hermetic.Go("run", "-exec", "echo", path).Output(); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	return strings.TrimSpace(string(out))
}
