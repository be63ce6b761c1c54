package logadmin

import (
	"testing"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/testbed"
)

// A key generation is assigned to the month in which it began, even if its name contains another
// month.
func TestKeyGenerationIsNotDatedByItsName(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sessions := testbed.NewSessions(t)
	ids, consortium := testbed.KnownIdentities(t)
	alice, err := ids[0].Party()
	must(err)
	manifest, err := sessions.Keys().KeygenManifest(consortium)
	must(err)
	manifest.Session = "keys-2001-01"
	machine, err := keygen.NewMachine(manifest, consortium.Roster(), alice, [32]byte{})
	must(err)
	reader := partytest.NewReader(sessions.Log, machine)
	for moved := true; moved; {
		moved, err = reader.Step()
		must(err)
	}
	s := &commandState{party: new(config.Party), consortium: consortium}
	log := testbed.Timed(sessions.Store().Open(nil))
	found, err := s.readFirstHeads(t.Context(), log, "RISK", []string{"alice"}, config.Forgotten{Before: "2002-01"})
	if err != nil || !found.hasKey || found.kept != dates.Month(testbed.Epoch()) {
		t.Errorf("%+v, %v", found, err)
	}
}
