package keygen

import (
	"errors"
	"math/big"
	"strings"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/schema"
)

// afterTheta completes the theta round with values as the parties' broadcasts, and returns the next
// round's name or the error text.
func afterTheta(t *testing.T, n *big.Int, values []*big.Int) string {
	t.Helper()
	s := &setup{n: len(values), t: 1, manifest: schema.KeygenManifest{Kappa: 80}}
	s.form = &biprime.Form{M: big.NewInt(1)}
	r := newTheta(s, n)
	in := party.Inbox{Self: -1, Broadcast: make([][]byte, len(values))}
	for i, value := range values {
		in.Broadcast[i] = schema.AppendUint(nil, value, r.width())
	}
	next, err := r.Next(in)
	if err != nil {
		return err.Error()
	}
	return next.Plan().Name
}

func newTheta(s *setup, n *big.Int) *theta {
	return &theta{derivation: newDerivation(s, Stats{}, n), pass: 1}
}

// TestThetaIsDiscarded checks that the search resumes if θ is not a unit, and that inconsistent
// values in the theta round end the session.
func TestThetaIsDiscarded(t *testing.T) {
	key, _ := pailliertest.Deal(sample.Hash("theta"), 256, 3, 1)
	n := key.N
	d := paillier.Derivation{Parties: 3, Threshold: 1, Kappa: 80, N: n}
	if _, err := d.Theta([]*big.Int{new(big.Int), new(big.Int), new(big.Int)}); !errors.Is(err, paillier.ErrDiscard) {
		t.Fatalf("a θ of 0: %v", err)
	}
	names := afterTheta(t, n, []*big.Int{new(big.Int), new(big.Int), new(big.Int)})
	if names != "sieve" {
		t.Errorf("after θ = 0 follows %q", names)
	}
	after := afterTheta(t, n, []*big.Int{big.NewInt(1), big.NewInt(2), big.NewInt(4)})
	if !strings.Contains(after, "public data do not tell") {
		t.Errorf("after values that are not on one line follows %q", after)
	}
}
