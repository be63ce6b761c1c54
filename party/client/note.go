package client

import (
	"crypto/rand"
	"encoding/hex"
	"errors"

	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/schema"
)

// NoteSession returns the name of a session for a note, which no other one has.
func NoteSession() string {
	random := make([]byte, 6)
	rand.Read(random) // never fails
	return "note-" + hex.EncodeToString(random)
}

// Note returns a record with which a member signs a text: an abort, in the first round of a key
// generation that nobody takes part in.
func Note(id *config.Identity, roster *schema.Roster, session, text string) (schema.Slot, []byte, error) {
	slot := NoteSlot(session, id.Name)
	identity, err := id.Party()
	if err != nil {
		return slot, nil, err
	}
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion, Session: session, Roster: roster.Digest(),
		KeyBits: 256, Threshold: 1, Kappa: config.DefaultKappa, Batch: 1, TrialTo: 1}
	first, err := keygen.Start(manifest, roster)
	if err != nil {
		return slot, nil, err
	}
	machine, err := party.NewMachine(party.Session{Proto: schema.Keygen, ID: session, Roster: roster}, identity, [32]byte{}, first)
	if err != nil {
		return slot, nil, err
	}
	machine.Software = config.Build()
	effect, ok := machine.Abort("", text)
	if !ok || effect.Slot != slot {
		return slot, nil, errors.New("the text cannot be signed")
	}
	return slot, effect.Data, nil
}

// NoteSlot returns where a member's note is.
func NoteSlot(session, from string) schema.Slot {
	return schema.Slot{Session: session, Proto: schema.Keygen, To: schema.All, From: from, Part: schema.HeadPart}
}
