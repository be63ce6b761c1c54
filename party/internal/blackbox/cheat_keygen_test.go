package blackbox_test

import (
	"fmt"
	"math/big"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// consortium is a fixture for generating 256-bit keys with up to five members.
type consortium struct {
	roster   *schema.Roster
	ids      []*party.Identity
	manifest schema.KeygenManifest
	// wrapCheat, if not nil, wraps the first round of each cheat, so that it can change its plans.
	wrapCheat func(party.Round) party.Round
}

func newConsortium(t testing.TB, n, threshold int) *consortium {
	t.Helper()
	roster, ids, err := partytest.Identities([]string{"alice", "bob", "charlie", "dave", "erin"}[:n]...)
	if err != nil {
		t.Fatal(err)
	}
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion1, Session: "k",
		Roster: roster.Digest(), KeyBits: 256, Threshold: uint32(threshold), Kappa: 80, Batch: 32, TrialTo: 4096}
	return &consortium{roster: roster, ids: ids, manifest: manifest}
}

// machine returns a key generation machine for member, or for an auditor if member is -1. If alter
// is non-nil, it tampers with the machine's outgoing messages.
func (q *consortium) machine(t testing.TB, member int, alter alteration) *party.Machine {
	t.Helper()
	first, err := keygen.Start(q.manifest, q.roster)
	if err != nil {
		t.Fatal(err)
	}
	return q.begin(t, party.Session{Proto: schema.Keygen, ID: q.manifest.Session, Roster: q.roster}, member, first, alter)
}

func (q *consortium) begin(t testing.TB, frame party.Session, member int, first party.Round,
	alter alteration) *party.Machine {
	t.Helper()
	var id *party.Identity
	if member >= 0 {
		id = q.ids[member]
	}
	if alter != nil && q.wrapCheat != nil {
		first = q.wrapCheat(first)
	}
	if alter != nil {
		first = partytest.Cheat(first, alter)
	}
	m, err := party.NewMachine(frame, id, [32]byte{}, first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// machines returns one machine per member, followed by an auditor's. The members named in alter
// cheat.
func (q *consortium) machines(t testing.TB, alter map[string]alteration) []*party.Machine {
	var machines []*party.Machine
	for member, name := range q.roster.Names() {
		machines = append(machines, q.machine(t, member, alter[name]))
	}
	return append(machines, q.machine(t, -1, nil))
}

// keys runs an honest key generation and returns each member's result, followed by the auditor's.
func (q *consortium) keys(t testing.TB, log *partytest.Log) []*keygen.Done {
	t.Helper()
	machines := q.machines(t, nil)
	if err := partytest.Run(log, machines...); err != nil {
		t.Fatal(err)
	}
	var keys []*keygen.Done
	for _, m := range machines {
		keys = append(keys, m.Round().(*keygen.Done))
	}
	return keys
}

// run runs the test case c as a subtest.
func (q *consortium) run(t *testing.T, c cheat) {
	t.Run(c.name, func(t *testing.T) {
		c.check(t, q.roster.Names(), runToEnd(t, replaytest.NewLog(t, q.roster), q.machines(t, c.alter),
			c.cheats(q.roster.Names())))
	})
}

const unknownCulprit = "public data do not tell which"

// TestCheatsOfKeygen covers the invalid messages a member can send during key generation with n = 3
// and t = 1.
func TestCheatsOfKeygen(t *testing.T) {
	long.NoRace(t)
	q := newConsortium(t, 3, 1)
	for _, c := range append(privateCheatsOfKeygen(t, q), publicCheatsOfKeygen(t, q)...) {
		q.run(t, c)
	}
}

// privateCheatsOfKeygen returns the cases that only the recipient can detect: out-of-range shares
// and lists of the wrong length.
func privateCheatsOfKeygen(t testing.TB, q *consortium) []cheat {
	form := newForm(t, q)
	unit, field := (form.M.BitLen()+7)/8, form.FieldWidth()
	only := func(victim, want string) outcome { return outcome{culprit: "bob", victim: victim, want: want} }
	return []cheat{
		{"sieve: share of the modulus M",
			by("bob", altering("sieve", 0, setFirst(unit, form.M))),
			only("alice", "integer at index 0 is out of range")},
		{"sieve: one share short", by("bob", altering("sieve", 2, shorter(unit))),
			only("charlie", "63 elements, expected 64 to 64")},
		{"sieve: one share long", by("bob", altering("sieve", 2, longer(unit))),
			only("charlie", "65 elements, expected 64 to 64")},
		{"candidates: share of the field's order",
			by("bob", altering("candidates", 2, setFirst(field, form.Field))),
			only("charlie", "integer at index 0 is out of range")},
		{"moduli: the next batch's share of the modulus M",
			by("bob", altering("moduli", 2, setFirst(unit, form.M))),
			only("charlie", "integer at index 0 is out of range")},
		{"moduli: the next batch one share short",
			by("bob", altering("moduli", 0, shorter(unit))), only("alice", "63 elements, expected 64 to 64")},
		{"biprime: the next batch's share of the field's order",
			by("bob", altering("biprime", 0, setFirst(field, form.Field))),
			only("alice", "integer at index 0 is out of range")},
		{"share: above the bound", by("bob", altering("share", 0, fill(0xff))),
			only("alice", "integer at index 0 is out of range")},
		{"share: below the bound", by("bob", altering("share", 0, fill(0))),
			only("alice", "integer at index 0 is out of range")},
		{"rescale: above the bound", by("bob", altering("rescale", 0, fill(0xff))),
			only("alice", "integer at index 0 is out of range")},
		{"product.2: above the bound", by("bob", altering("product.2", 2, fill(0xff))),
			only("charlie", "integer at index 0 is out of range")},
		{"product: above the bound", by("bob", altering("product", 2, fill(0xff))),
			only("charlie", "integer at index 0 is out of range")},
		{"product: below the bound", by("bob", altering("product", 2, fill(0))),
			only("charlie", "integer at index 0 is out of range")},
	}
}

func newForm(t testing.TB, q *consortium) *biprime.Form {
	t.Helper()
	form, err := biprime.NewForm(int(q.manifest.KeyBits), q.roster.Len())
	if err != nil {
		t.Fatal(err)
	}
	return form
}

// shifted returns a function that alters the second party's share so that the reconstructed secret
// changes by delta. The secret is interpolated from shares 1 to points.
func shifted(form *biprime.Form, points int, delta *big.Int) func(*big.Int) *big.Int {
	step := new(big.Int).ModInverse(shamir.Lagrange(shamir.Points(points), form.Field)[1], form.Field)
	return func(x *big.Int) *big.Int {
		x.Add(x, new(big.Int).Mul(step, delta))
		return x.Mod(x, form.Field)
	}
}

func publicCheatsOfKeygen(t testing.TB, q *consortium) []cheat {
	form := newForm(t, q)
	field, n := form.FieldWidth(), 32
	broadcast := func(round string, change func([]byte) []byte) map[string]alteration {
		return by("bob", altering(round, party.Everybody, change))
	}
	plus := func(delta int64) func(*big.Int) *big.Int {
		return func(x *big.Int) *big.Int { return x.Add(x, big.NewInt(delta)) }
	}
	large := new(big.Int).Lsh(big.NewInt(1), 256)
	other := q.manifest
	other.Kappa++
	named := func(want string) outcome { return outcome{culprit: "bob", want: want} }
	unknown := func(want string) outcome { return outcome{want: want} }
	key := q.keys(t, replaytest.NewLog(t, q.roster))[0].Key
	wrong := mapFirst(n, func(x *big.Int) *big.Int { return x.Mod(x.Lsh(x, 1), key.N) })
	return []cheat{
		{"agree: no manifest", broadcast("agree", fill(0xc1)), named("not a msgpack array")},
		{"agree: a byte behind the manifest", broadcast("agree", longer(1)),
			named("1 bytes after the end of the document")},
		{"agree: another manifest",
			broadcast("agree", func(data []byte) []byte { return append(data[:32:32], schema.Encode(other)...) }),
			outcome{want: "kappa is 80 here and 81 at bob", is: schema.ErrDisagree}},
		{"agree: a message too long",
			broadcast("agree", func([]byte) []byte { return make([]byte, 1057) }),
			named("1057 elements, expected 1 to 1056")},
		{"moduli: the field's order", broadcast("moduli", setFirst(field, form.Field)),
			named("integer at index 0 is out of range")},
		{"moduli: one short", broadcast("moduli", shorter(field)),
			named("elements, expected 32 to 32")},
		{"moduli: nothing", broadcast("moduli", omitMessage),
			named("0 parts for all, expected 1 to 1")},
		{"moduli: N of another residue",
			broadcast("moduli", mapFirst(field, shifted(form, 3, big.NewInt(1)))), unknown(unknownCulprit)},
		{"moduli: N of another size",
			broadcast("moduli", mapFirst(field, shifted(form, 3, new(big.Int).Neg(large)))), unknown("bits instead of 256")},
		{"biprime: wrong values in every attempt",
			broadcast("biprime", mapAll(n, func(*big.Int) *big.Int { return big.NewInt(1) })), unknown(unknownCulprit)},
		{"biprime: v beyond every N", broadcast("biprime", fill(0xff)),
			named("value for candidate 0 is not below its modulus")},
		{"biprime: v is 0", broadcast("biprime", setFirst(n, new(big.Int))),
			named("value for candidate 0 is not a unit")},
		{"confirm: v is 0", broadcast("confirm", fill(0)),
			named("value for candidate 0 is not a unit")},
		{"confirm: v beyond N", broadcast("confirm", fill(0xff)),
			named("value for candidate 0 is not below its modulus")},
		{"theta: N", broadcast("theta", setFirst(n, key.N)), named("integer at index 0 is out of range")},
		{"theta: off by one", broadcast("theta", mapFirst(n, plus(1))), unknown(unknownCulprit)},
		{"theta.2: off by one", broadcast("theta.2", mapFirst(n, plus(1))), unknown(unknownCulprit)},
		{"prove: 0", broadcast("prove", fill(0)), named("not a unit modulo N")},
		{"prove: N", broadcast("prove", setFirst(n, key.N)), named("not a unit modulo N")},
		{"prove: with another share", broadcast("prove", wrong), unknown(unknownCulprit)},
	}
}

// TestCheatsOfFour alters a share in the "moduli" round with n > 2t+1. The redundant shares expose
// the error before N is used, even if N has the right form, but do not identify the culprit.
func TestCheatsOfFour(t *testing.T) {
	long.NoRace(t)
	q := newConsortium(t, 4, 1)
	form := newForm(t, q)
	q.run(t, cheat{"moduli: shares that do not fit",
		by("dave", altering("moduli", party.Everybody,
			mapFirst(form.FieldWidth(), func(x *big.Int) *big.Int { return x.Xor(x, big.NewInt(1)) }))),
		outcome{want: "the shares of modulus 0 are inconsistent"}})
}

// TestCheatsOfFive uses five members to test an invalid share in the "sieve-reduce" round, and
// wrong verification keys from two members at once.
func TestCheatsOfFive(t *testing.T) {
	long.NoRace(t)
	q := newConsortium(t, 5, 2)
	form := newForm(t, q)
	q.run(t, cheat{"sieve-reduce: share of the modulus M",
		by("bob", altering("sieve-reduce", 4, setFirst((form.M.BitLen()+7)/8, form.M))),
		outcome{culprit: "bob", victim: "erin", want: "integer at index 0 is out of range"}})
	wrong := mapFirst(32, func(x *big.Int) *big.Int { return x.Rsh(x, 1) })
	q.run(t, cheat{"prove: two of five",
		map[string]alteration{"alice": altering("prove", party.Everybody, wrong), "bob": altering("prove", party.Everybody, wrong)},
		outcome{want: unknownCulprit}})
}

// TestNegatedVerificationKey checks that a verification key with the wrong sign is accepted. Such a
// key derives from the correct share, and only some subsets of the parties could detect the sign.
func TestNegatedVerificationKey(t *testing.T) {
	q := newConsortium(t, 3, 1)
	n := q.keys(t, replaytest.NewLog(t, q.roster))[0].Key.N
	for _, name := range q.roster.Names() {
		cheat := by(name, altering("prove", party.Everybody,
			mapAll(32, func(x *big.Int) *big.Int { return x.Sub(n, x) })))
		if err := partytest.Run(replaytest.NewLog(t, q.roster), q.machines(t, cheat)...); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestCheatWithTheLastValue has each member in turn corrupt only its last value in the "confirm"
// round.
func TestCheatWithTheLastValue(t *testing.T) {
	q := newConsortium(t, 3, 1)
	for _, name := range q.roster.Names() {
		q.run(t, cheat{"confirm: the last v is 0, by " + name,
			by(name, altering("confirm", party.Everybody, func(data []byte) []byte {
				return append(append([]byte{}, data[:len(data)-32]...), make([]byte, 32)...)
			})), outcome{culprit: name, want: "is not a unit"}})
	}
}

// TestCheatSharesAFactor has bob send a value that is not coprime to N in the "biprime" round. With
// trial division disabled, many candidate moduli have small factors; the test finds one from an
// honest session's broadcasts.
func TestCheatSharesAFactor(t *testing.T) {
	q := newConsortium(t, 3, 1)
	q.manifest.TrialTo = 1
	form, log := newForm(t, q), replaytest.NewLog(t, q.roster)
	if err := partytest.Run(log, q.machines(t, nil)...); err != nil {
		t.Fatal(err)
	}
	at, factor := smallFactor(t, log, form, q.roster)
	q.run(t, cheat{"biprime: v shares a factor with N",
		by("bob", altering("biprime", party.Everybody, func(data []byte) []byte {
			return append(append([]byte{}, data[:at*32]...), setFirst(32, factor)(data[at*32:])...)
		})), outcome{culprit: "bob", want: fmt.Sprintf("value for candidate %d is not a unit", at)}})
}

// smallFactor reconstructs the first attempt's candidate moduli from log. It returns the index of
// one with a small factor, and that factor.
func smallFactor(t *testing.T, log *partytest.Log, form *biprime.Form, roster *schema.Roster) (int, *big.Int) {
	t.Helper()
	var values [][]*big.Int
	for _, name := range roster.Names() {
		body, err := schema.Decode[schema.PartBody](log.Records["risk.k.keygen.3.all."+name+".0"], schema.MaxRecord)
		if err != nil {
			t.Fatal(err)
		}
		list, err := schema.Uints(body.Data, form.FieldWidth(), form.Field)
		if err != nil {
			t.Fatal(err)
		}
		values = append(values, list)
	}
	lambda := shamir.Lagrange(shamir.Points(3), form.Field)
	for c := range values[0] {
		n := new(big.Int)
		for i := range values {
			n.Add(n, new(big.Int).Mul(lambda[i], values[i][c]))
		}
		n.Mod(n, form.Field)
		for factor := int64(3); factor < 1<<16; factor += 2 {
			if f := big.NewInt(factor); new(big.Int).Mod(n, f).Sign() == 0 {
				return c, f
			}
		}
	}
	t.Fatal("no modulus has a small factor: choose another session")
	return 0, nil
}
