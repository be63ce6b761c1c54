package testbed

import (
	"os"
	"path/filepath"
	"time"

	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Invite returns an invitation whose sessions are named run-MONTH. The YAML in rest is appended to
// its session template.
func (s *Sessions) Invite(rest string) *config.Invitation {
	s.T.Helper()
	template := filepath.Join(s.T.TempDir(), "template.yaml")
	const text = "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 512\n" +
		"method: neighbourhood\nmin_amount: 1\nalert_share: 0.5\n"
	must(s.T, os.WriteFile(template, []byte(text+rest), 0o600))
	v, err := new(config.Invitation).Amend(config.Amendment{
		From: "2020-01", Consortium: s.Consortium, Servers: []string{"nats://127.0.0.1:1"}, Session: template,
	})
	must(s.T, err)
	return v
}

// Terms returns v's terms for month, failing the test on error.
func (s *Sessions) Terms(v *config.Invitation, month string) config.Terms {
	s.T.Helper()
	terms, err := v.Terms(month)
	must(s.T, err)
	return terms
}

// Announce publishes a month event with the given state on behalf of each named member. The event
// refers to the first attempt for terms.Month.
func (s *Sessions) Announce(terms config.Terms, state schema.MonthState, names ...string) {
	s.T.Helper()
	ids, _ := KnownIdentities(s.T)
	event := schema.MonthEvent{Month: terms.Month, State: state, Session: terms.Session.ID,
		Edition: uint32(terms.Edition), Terms: terms.Digest, Time: time.Now().Unix()}
	for _, name := range names {
		i, _ := s.Consortium.Roster().Index(name)
		slot, data, err := client.MonthEvent(ids[i], s.Consortium.Roster(), event)
		must(s.T, err)
		s.put(slot.Subject(), data)
	}
}

// CSV input that [Sessions.BeginAttempt] gives to every member.
const (
	MonthAccounts     = "id,risk_score\nx,0.5\ny,0.1\n"
	MonthTransactions = "id_source,bank_source,id_destination,bank_destination,amount\n"
)

// BeginAttempt starts the given attempt for terms.Month by creating each member's machine.
func (s *Sessions) BeginAttempt(terms config.Terms, attempt int) {
	s.T.Helper()
	id, roster := client.MonthTerms(terms).SessionOf(attempt), s.Consortium.Roster()
	manifest, err := terms.Session.Renamed(id).PropagateManifest(s.Consortium, [32]byte{})
	must(s.T, err)
	s.readers = nil
	for i, identity := range s.ids {
		l, err := ledgertest.Read(propagate.Rules(manifest), s.name(i), roster.Names(),
			ledger.File{Name: "accounts", Data: []byte(MonthAccounts)},
			ledger.File{Name: "transactions", Data: []byte(MonthTransactions)})
		must(s.T, err)
		m, err := propagate.NewMachine(propagate.Config{Manifest: manifest, Roster: roster, Ledger: l}, identity)
		must(s.T, err)
		s.readers = append(s.readers, partytest.NewReader(s.Log, m))
	}
}

// Withdraw publishes an abort from the named member for the session with the given id. Like the
// monthly command, it signs the abort directly, without a [party.Machine].
func (s *Sessions) Withdraw(terms config.Terms, id, name string) {
	s.T.Helper()
	reader := client.NewMonthReader(terms)
	must(s.T, reader.Read(s.T.Context(), s.Store().Open(nil)))
	seat := reader.Seat(id, name)
	slot := party.Session{Proto: schema.Propagate, ID: id}.HeadSlot(seat.Heads, name)
	i, _ := s.Consortium.Roster().Index(name)
	s.put(slot.Subject(), s.ids[i].SignAbort(slot, seat.Transcript, "it withdraws", config.Build()))
}
