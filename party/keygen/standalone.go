package keygen

import (
	"riskprop/party"
	"riskprop/schema"
)

// NewVerifiedMachine returns a member's state machine that generates and verifies a key outside any
// propagation. The member must pass new random bytes in fresh. No protocol has this sequence of
// rounds, so no reader can replay its records: use it only on a log that is not kept.
func NewVerifiedMachine(manifest schema.KeygenManifest, roster *schema.Roster, identity *party.Identity,
	fresh [32]byte) (*party.Machine, error) {
	s, err := newSetup(manifest, roster, schema.VersionFeatures(schema.ManifestVersion4))
	if err != nil {
		return nil, err
	}
	session := party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: roster}
	return party.NewMachine(session, identity, Input(manifest), &agree{fresh: fresh, setup: s})
}
