package propagate

import (
	"io"
	"math/big"
	"weak"

	"riskprop/crypto/modular"
	"riskprop/party"
)

// Previous returns a weak pointer to the scores that a round has from the one before.
func Previous(r party.Round) weak.Pointer[encrypted] {
	switch r := r.(type) {
	case *scores:
		return weak.Make(r.previous)
	case *final:
		return weak.Make(r.previous)
	}
	return weak.Pointer[encrypted]{}
}

// RerandomizeWith re-randomizes as the manifest says, with the given streams.
func RerandomizeWith(c Config, stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	return c.rerandomize(stream, v)
}

// NonceStream is the randomness of the proof that a member's replay makes with a share of the key.
func NonceStream(s *party.Secrets, share *big.Int, statement [32]byte) io.Reader {
	return nonceStream(s, share, statement)
}
