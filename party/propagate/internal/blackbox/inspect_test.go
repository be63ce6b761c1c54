package blackbox_test

import (
	"math/big"
	"reflect"
	"weak"

	"riskprop/crypto/paillier"
	"riskprop/party"
)

// field returns the named field of the round r. It panics when used if r has no such field.
func field(r party.Round, name string) reflect.Value {
	return reflect.ValueOf(r).Elem().FieldByName(name)
}

// keyIn returns the session's key and the party's share of it, given a scores round.
func keyIn(r party.Round) (*paillier.Key, *big.Int) {
	return field(r, "Key").Interface().(*paillier.Key), field(r, "Share").Interface().(*big.Int)
}

// previousScores returns a weak pointer to the scores that r inherited from the previous round.
func previousScores(r party.Round) weak.Pointer[byte] {
	return weak.Make((*byte)(field(r, "previous").UnsafePointer()))
}

// openedFor returns the encoded residues that the open round r decrypts for owner. They are public.
func openedFor(r party.Round, owner int) []byte { return field(r, "packed").Index(owner).Bytes() }
