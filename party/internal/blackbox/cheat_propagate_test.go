package blackbox_test

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// banks is a consortium with a generated key and test ledgers. Alice has three accounts, bob two,
// and every other member one.
type banks struct {
	*consortium
	keygen   *partytest.Log
	keys     []*keygen.Done
	manifest schema.PropagateManifest
}

func newBanks(t testing.TB, n, threshold int) *banks {
	t.Helper()
	q := newConsortium(t, n, threshold)
	b := &banks{consortium: q, keygen: replaytest.NewLog(t, q.roster)}
	b.keys = q.keys(t, b.keygen)
	b.manifest = schema.PropagateManifest{Version: schema.ManifestVersion1, Session: "p", KeySession: q.manifest.Session,
		Roster: q.roster.Digest(), Key: b.keys[0].ID,
		Periods: 1, Delta: []uint64{fixed.Delta(0.5, 40)}, ScoreBits: 32, WeightBits: 40, MaxAccounts: 8, MaxEdges: 5}
	return b
}

func (b *banks) ledger(t testing.TB, name string) *ledger.Ledger {
	t.Helper()
	ab := "x,bob,a,alice,5,0\ny,bob,b,alice,1,0\na,alice,x,bob,2,0\n"
	accounts, ok := map[string]string{"alice": "a,0.5\nb,1\nc,0\n", "bob": "x,0.25\ny,0.75\n"}[name]
	transactions := map[string]string{"alice": ab, "bob": ab + "x,bob,p,charlie,3,0\n",
		"charlie": "x,bob,p,charlie,3,0\n"}[name]
	if !ok {
		accounts = "p,0.125\n"
	}
	l, err := ledgertest.Read(propagate.Rules(b.manifest), name, b.roster.Names(),
		ledger.File{Name: "accounts.csv", Data: []byte("id,risk_score\n" + accounts)},
		ledger.File{Name: "transactions.csv",
			Data: []byte("id_source,bank_source,id_destination,bank_destination,amount,period\n" + transactions)})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// machines returns one propagation machine per bank, followed by an auditor's. The banks named in
// alter cheat.
func (b *banks) machines(t testing.TB, alter map[string]alteration) []*party.Machine {
	var machines []*party.Machine
	for i, name := range append(b.roster.Names(), "") {
		config, member := propagate.Config{Manifest: b.manifest, Roster: b.roster, Key: b.keys[i].Key,
			KeyID: b.keys[i].ID}, -1
		if name != "" {
			config.Ledger, config.Share, member = b.ledger(t, name), b.keys[i].Share, i
		}
		first, err := propagate.Start(config)
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, b.begin(t, party.Session{Proto: schema.Propagate, ID: "p", Roster: b.roster},
			member, first, alter[name]))
	}
	return machines
}

func (b *banks) run(t *testing.T, c cheat) {
	t.Run(c.name, func(t *testing.T) {
		var keyLogs []*partytest.Log
		if !b.manifest.OwnKey() {
			keyLogs = append(keyLogs, b.keygen)
		}
		c.check(t, b.roster.Names(), runToEnd(t, replaytest.NewLog(t, b.roster, keyLogs...), b.machines(t, c.alter),
			c.cheats(b.roster.Names())))
	})
}

// TestCheatsOfPropagate covers the detectable ways in which a bank can cheat during propagation.
// False or reordered scores are undetectable, because they are the bank's own input.
func TestCheatsOfPropagate(t *testing.T) {
	long.NoRace(t)
	b := newBanks(t, 3, 1)
	for _, c := range slices.Concat(cheatsOfAgree(b), malformedElements(b), cheatsOnScores(b), cheatsOnOpening(b)) {
		b.run(t, c)
	}
	b.manifest.FailOnMismatch = true
	b.run(t, cheat{"agree: tags of other transactions",
		by("bob", altering("agree", 0, func(tags []byte) []byte {
			return append(slices.Clone(tags[:64]), bytes.Repeat([]byte{0xff}, 32)...)
		})),
		outcome{victim: "alice", want: "the transactions with bob do not match: 2 agreed, 1 only here, 1 only there",
			abortReason: "do not match those of another bank"}})
}

func cheatsOfAgree(b *banks) []cheat {
	announce := func(change func(*schema.Announcement)) map[string]alteration {
		return by("bob", altering("agree", party.Everybody, func(data []byte) []byte {
			a, err := schema.Decode[schema.Announcement](data, len(data))
			if err != nil {
				panic(err)
			}
			change(&a)
			return schema.Encode(a)
		}))
	}
	named := func(want string) outcome { return outcome{culprit: "bob", want: want} }
	only := func(want string) outcome { return outcome{culprit: "bob", victim: "alice", want: want} }
	tags := func(change func([]byte) []byte) map[string]alteration { return by("bob", altering("agree", 0, change)) }
	const disorder = "its tags are not in ascending order"
	return []cheat{
		{"agree: no announcement",
			by("bob", altering("agree", party.Everybody, fill(0xc1))), named("not a msgpack array")},
		{"agree: another manifest",
			announce(func(a *schema.Announcement) { a.Manifest.ScoreBits++ }),
			outcome{want: "score_bits is 32 here and 33 at bob", is: schema.ErrDisagree}},
		{"agree: too many accounts",
			announce(func(a *schema.Announcement) { a.Accounts = 9 }), named("it announces 9 accounts, 8 are allowed")},
		{"agree: tags in another order",
			tags(func(data []byte) []byte { return slices.Concat(data[32:64], data[:32], data[64:]) }), only(disorder)},
		{"agree: a tag twice",
			tags(func(data []byte) []byte { return slices.Concat(data[:32], data) }), only(disorder)},
		{"agree: a tag twice, with different amounts",
			tags(func(data []byte) []byte { return slices.Concat(data[:16], bytes.Repeat([]byte{1}, 16), data) }), only(disorder)},
		{"agree: a transaction is left out, and there is no rule",
			tags(func(data []byte) []byte { return slices.Concat(data[:16], make([]byte, 16), data[32:]) }),
			only("it leaves out a transaction, and no rule of the session does")},
		{"agree: too many tags",
			tags(func(data []byte) []byte { return slices.Concat(data, data) }), only("6 elements, expected 0 to 5")},
		{"agree: no announcement at all",
			by("bob", altering("agree", party.Everybody, omitMessage)), named("0 parts for all, expected 1 to 1")},
	}
}

// malformedElements returns cases that send non-units, out-of-range values or the wrong number of
// elements in place of valid ciphertexts or residues modulo N.
func malformedElements(b *banks) []cheat {
	n := b.keys[0].Key.N
	square := new(big.Int).Mul(n, n)
	var rows []cheat
	for _, round := range []struct {
		name         string
		to           int
		victim       string
		width, count int
		modulus      *big.Int
	}{
		{"scores.0.0", 0, "alice", 64, 2, square},
		{"final", party.Everybody, "", 32, 1, n},
	} {
		add := func(what string, change func([]byte) []byte, want string) {
			rows = append(rows, cheat{round.name + ": " + what, by("bob", altering(round.name, round.to, change)),
				outcome{culprit: "bob", victim: round.victim, want: want}})
		}
		const notUnit, tooLarge = "element 0: value shares a factor with the modulus",
			"element 0: value is not below the modulus"
		add("0", setFirst(round.width, new(big.Int)), notUnit)
		add("the modulus", setFirst(round.width, round.modulus), tooLarge)
		add("all ones", fill(0xff), tooLarge)
		due := fmt.Sprintf("expected %d to %d", round.count, round.count)
		add("one long", longer(round.width), fmt.Sprintf("%d elements, %s", round.count+1, due))
		if round.count > 1 {
			add("one short", shorter(round.width), fmt.Sprintf("%d elements, %s", round.count-1, due))
		}
		add("nothing", omitMessage, "0 parts for")
	}
	return rows
}

// cheatsOnScores returns cases with invalid encrypted scores. Nobody can be blamed: a bank that
// decrypts a score above 1 cannot tell which sender caused it.
func cheatsOnScores(b *banks) []cheat {
	const told, rows = "its scores cannot be opened", "the encrypted scores are invalid for the accounts in rows 1 to 2: invalid decryption: packed score "
	two := big.NewInt(2) // a unit, hence a valid ciphertext of some unknown plaintext
	return []cheat{
		{"scores: beyond 1", by("bob", altering("scores.0.0", 0, func(data []byte) []byte {
			return slices.Concat(setFirst(64, two)(data[:64]), setFirst(64, two)(data[64:]))
		})), outcome{victim: "alice", want: rows, abortReason: told}},
	}
}

// cheatsOnOpening returns cases with invalid messages in the "open" round. The other banks blame
// the sender and decrypt their scores without it.
func cheatsOnOpening(b *banks) []cheat {
	n := b.keys[0].Key.N
	row := func(what string, change func([]byte) []byte, want string) cheat {
		return cheat{"open: " + what, by("bob", altering("open", party.Everybody, change)),
			outcome{culprit: "bob", want: want}}
	}
	const notUnit, tooLarge = "element 0: value shares a factor with the modulus", "element 0: value is not below the modulus"
	const wrong = "were not made with the party's share of the key"
	negated := func(x *big.Int) *big.Int { return x.Sub(n, x) }
	return []cheat{
		row("0", setFirst(32, new(big.Int)), notUnit),
		row("N", setFirst(32, n), tooLarge),
		row("a wrong partial decryption",
			mapFirst(32, func(x *big.Int) *big.Int { return x.Mod(x.Lsh(x, 1), n) }), wrong),
		row("a negated one with the old proof", mapFirst(32, negated), wrong),
		row("something behind the proof", func(data []byte) []byte {
			changed := slices.Clone(data)
			changed[len(changed)-1] ^= 1
			return changed
		}, "there is something behind its proof"),
		row("one short", shorter(32), "elements, expected 6 to 6"),
		row("nothing", omitMessage, "0 parts for all, expected 1 to 1"),
	}
}
