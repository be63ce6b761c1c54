package propagate

import (
	"testing"

	"riskprop/party/ledger"
)

// TestCompareShortMessage: a party with a changed program may have sent itself too little.
func TestCompareShortMessage(t *testing.T) {
	for size := range tagWidth {
		if change, _ := CompareEdges(&ledger.Ledger{}, make([]byte, tagWidth), make([]byte, size)); change != Unchanged {
			t.Errorf("%d bytes: %v", size, change)
		}
	}
}
