package jet

import (
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
)

// Insufficient storage gets the same explanation whether a single server or a cluster reports it.
// The single server's error is not retried.
func TestInsufficientStorage(t *testing.T) {
	one := &jetstream.APIError{Code: 500, ErrorCode: codeNoRoom, Description: "insufficient storage resources available"}
	cluster := &jetstream.APIError{Code: 400, ErrorCode: codeNoPeers, Description: "no suitable peers for placement, insufficient storage"}
	for _, err := range []error{one, cluster} {
		if got := translate(err).Error(); !strings.HasPrefix(got, "the servers' disks are too small for the quotas") {
			t.Errorf("%v: %s", err, got)
		}
	}
	if transient(translate(one)) {
		t.Error("the same request may succeed later")
	}
	missing := &jetstream.APIError{Code: 400, ErrorCode: codeNoPeers, Description: "no suitable peers for placement, peer offline"}
	if got := translate(missing).Error(); !strings.HasPrefix(got, "fewer than 3 servers") {
		t.Error(got)
	}
}
