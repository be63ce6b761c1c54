package keygen

import (
	"math/big"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/party"
	"riskprop/schema"
)

// AfterTheta completes the theta round with values as the parties' broadcasts, and returns the next
// round's name or the error text.
func AfterTheta(t *testing.T, n *big.Int, values []*big.Int) string {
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
