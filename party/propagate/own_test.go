package propagate

import (
	"testing"

	"riskprop/party/ledger"
)

// TestCompareShortMessage checks that CompareEdges tolerates a truncated message, which a party
// running modified software could have sent itself.
func TestCompareShortMessage(t *testing.T) {
	for size := range tagWidth {
		if change, _ := CompareEdges(&ledger.Ledger{}, make([]byte, tagWidth), make([]byte, size)); change != Unchanged {
			t.Errorf("%d bytes: %v", size, change)
		}
	}
}
