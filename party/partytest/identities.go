package partytest

import (
	"crypto/ed25519"
	"slices"

	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/schema"
)

// Identities returns a roster of parties with the given names, and their identities in roster
// order. The keys are derived from the names, so they are for tests only.
func Identities(names ...string) (*schema.Roster, []*party.Identity, error) {
	var members []schema.Member
	var identities []*party.Identity
	for _, name := range slices.Sorted(slices.Values(names)) {
		id, err := party.NewIdentity(name, seed(name))
		if err != nil {
			return nil, nil, err
		}
		identities = append(identities, id)
		members = append(members, id.Public())
	}
	roster, err := schema.NewRoster(members)
	if err != nil {
		return nil, nil, err
	}
	return roster, identities, nil
}

func seed(name string) [32]byte { return seal.Derive([]byte(name), "partytest") }

// SignHead encodes head and signs it with the key that [Identities] derives for slot.From.
func SignHead(slot schema.Slot, head schema.Head) []byte {
	secret := seed(slot.From)
	private := seal.Derive(secret[:], "riskprop/v1 signing key")
	return schema.SignHead(slot, head, ed25519.NewKeyFromSeed(private[:]))
}
