package blackbox_test

import (
	"errors"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// understating returns an alteration with which a bank announces one account too few.
func understating(t *testing.T) alteration {
	return tamper("agree", party.Everybody, func(data []byte) []byte {
		a, err := schema.Decode[schema.Announcement](data, len(data))
		if err != nil {
			t.Fatal(err)
		}
		a.Accounts--
		return schema.Encode(a)
	})
}

// paymentsOfBob returns a CSV row for each of bob's accounts in ids, in which it pays payee.
func paymentsOfBob(ids, payee, period string) (rows string) {
	for id := range strings.FieldsSeq(ids) {
		rows += id + ",bob," + payee + ",5," + period + ",\n"
	}
	return rows
}

// In each case, all three of bob's accounts are sources of the recipient in some period. The
// recipient must accept that, but blame bob if he has announced only two.
func TestSourcesAreLimitedToAnnouncedAccounts(t *testing.T) {
	long.NoRace(t)
	const alice, bob, charlie = 0, 1, 2
	toAlice := func(ids, period string) string { return paymentsOfBob(ids, "a,alice", period) }
	all := toAlice("x y z", "0")
	fromAlice := "a,alice,x,bob,5,0,\na,alice,y,bob,5,0,\na,alice,z,bob,5,0,\n"
	toCharlie := paymentsOfBob("x y z", "a,charlie", "0")
	inBoth := func(rows string) [3]books { return [3]books{{transactions: rows}, {transactions: rows}} }
	for name, test := range map[string]struct {
		rules     ledger.Rules
		periods   uint32
		banks     [3]books // without the accounts
		recipient int
	}{
		"flow":                  {protocol5(), 1, inBoth(all), alice},
		"several payees":        {protocol5(), 1, inBoth(all + paymentsOfBob("x y z", "b,alice", "0")), alice},
		"every period":          {protocol5(), 3, inBoth(all + toAlice("x y z", "1") + toAlice("x y z", "2")), alice},
		"only the last period":  {protocol5(), 2, inBoth(toAlice("x", "0") + toAlice("x y z", "1")), alice},
		"a payer without score": {protocol5(), 1, inBoth(toAlice("w x y z", "0")), alice},
		"neighbourhood, payers": {neighbourhood(0), 1, inBoth(all), alice},
		"neighbourhood, payees": {neighbourhood(0), 1, inBoth(fromAlice), alice},
		"neighbourhood, both":   {neighbourhood(0), 1, inBoth(all + fromAlice), alice},
		"the last bank": {protocol5(), 1, [3]books{{transactions: toAlice("x y", "0")},
			{transactions: toAlice("x y", "0") + toCharlie}, {transactions: toCharlie}}, charlie},
		"an unconfirmed payer": {protocol5(), 1,
			[3]books{{transactions: toAlice("w x y z", "0")}, {transactions: all}}, alice},
		"the sender's margin": {protocol5(), 1,
			[3]books{{transactions: toAlice("w x y z", "0")}, {margin: toAlice("w x y z", "0")}}, alice},
		"the recipient's margin": {protocol5(), 1,
			[3]books{{transactions: all, margin: toAlice("w x", "0")}, {transactions: toAlice("w x y z", "0")}}, alice},
		"neighbourhood, margin": {neighbourhood(0), 1,
			[3]books{{transactions: all + fromAlice}, {margin: all + fromAlice}}, alice},
		"ids in both cases": {protocol5(), 1, [3]books{
			{transactions: toAlice("X y Z", "0") + paymentsOfBob("x Y z", "b,alice", "0")},
			{transactions: all + paymentsOfBob("X y z", "B,alice", "0")}}, alice},
	} {
		t.Run(name, func(t *testing.T) {
			for i, accounts := range []string{"a,0.5\nb,0.1\n", "x,0.9\ny,0.6\nz,0.3\n", "a,0.2\n"} {
				test.banks[i].accounts = accounts
			}
			s := newSeededSession(t, schema.ManifestVersion4, readBooks(t, test.rules, test.banks),
				func(m *schema.PropagateManifest) {
					m.Periods = test.periods
					m.KeyBits = 512
				})
			advanceTo(t, "candidates", s.readers(s.log(t))...)

			readers := s.readers(s.log(t), nil, understating(t))
			errs := runErrors(readers...)
			blame, ok := errors.AsType[*party.Blame](errs[test.recipient])
			if !ok || blame.Party != "bob" || !blame.Private || readers[test.recipient].Machine.Name() != "match" {
				t.Fatalf("the recipient ends in %s: %v", readers[test.recipient].Machine.Name(), errs[test.recipient])
			}
			for i, r := range readers {
				if i != test.recipient && i != bob && (errs[i] != nil || r.Machine.Name() != "accept") {
					t.Errorf("reader %d ends in %s: %v", i, r.Machine.Name(), errs[i])
				}
			}
		})
	}
}

// Protocol 6 is frozen, so it accepts three scores from a bank that has announced two accounts.
// Bob's packed scores fit into one ciphertext either way.
func TestProtocol6AcceptsMoreSourcesThanAccounts(t *testing.T) {
	long.NoRace(t)
	rows := paymentsOfBob("x y z", "a,alice", "0")
	ledgers := readBooks(t, protocol5(), [3]books{{"a,0.5\n", rows, ""}, {"x,0.9\ny,0.6\nz,0.3\n", rows, ""}})
	s := newSeededSession(t, schema.ManifestVersion3, ledgers, func(m *schema.PropagateManifest) {
		m.AlertShare = 0
		m.KeyBits = 512
	})
	done := s.finish(s.readers(s.log(t), nil, understating(t))...)
	s.checkAgainstPlain(done)
	if bob := done[0].Report.Peers[0]; bob.Accounts != 2 || bob.Agreed != 3 {
		t.Errorf("alice reports %#v", bob)
	}
}
