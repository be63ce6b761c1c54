package blackbox_test

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/biprime"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// The tests in this file simulate one malicious member. Its messages are correctly sealed and
// signed, and all their values are in range.

func (c *consortium) form(t *testing.T) *biprime.Form {
	t.Helper()
	form, err := biprime.NewForm(int(c.manifest.KeyBits), c.roster.Len())
	if err != nil {
		t.Fatal(err)
	}
	return form
}

// mapElements returns a copy of data with change applied to each width-byte field element.
func mapElements(data []byte, width int, change func(i int, x *big.Int)) []byte {
	data = slices.Clone(data)
	for at := 0; at < len(data); at += width {
		x := new(big.Int).SetBytes(data[at : at+width])
		change(at/width, x)
		x.FillBytes(data[at : at+width])
	}
	return data
}

// knownResidue returns the alteration that lets alice learn p and q modulo M·m0. In the sieve round
// she shares 0 instead of a unit, so all pieces sum to 0 modulo M. In the candidates round she adds
// constant to her pieces of p and q, and thus to all their shares.
func (c *consortium) knownResidue(form *biprime.Form, constant *big.Int) alteration {
	batch, unit, field := int(c.manifest.Batch), (form.M.BitLen()+7)/8, form.FieldWidth()
	slopes := sample.Hash("slopes")
	slope := make([]*big.Int, 2*batch)
	for i := range slope {
		slope[i] = sample.Below(slopes, form.M)
	}
	return func(_ string, chunk party.Chunk) party.Chunk {
		switch {
		case chunk.To == party.Everybody:
		case len(chunk.Data) == 2*batch*unit: // message of the sieve round
			chunk.Data = mapElements(chunk.Data, unit, func(i int, x *big.Int) {
				x.Mul(slope[i], big.NewInt(int64(chunk.To+1))).Mod(x, form.M)
			})
		case len(chunk.Data) == 3*batch*field, len(chunk.Data) == 5*batch*field: // message of the candidates round
			columns := len(chunk.Data) / field / batch
			chunk.Data = mapElements(chunk.Data, field, func(i int, x *big.Int) {
				if i%columns != 2 { // column 2 is the share of zero
					x.Add(x, constant).Mod(x, form.Field)
				}
			})
		}
		return chunk
	}
}

// factorWithResidue returns a factor of n = p·q, where p ≡ q ≡ r modulo m, or nil if m is too
// small. With p = r+m·x and q = r+m·y, (n-r²)/m = r·(x+y) + m·x·y. That gives x+y if it is below m,
// and then p+q.
func factorWithResidue(n, r, m *big.Int) *big.Int {
	sum := new(big.Int).Mul(r, r)
	sum.Sub(n, sum).Quo(sum, m)
	sum.Mul(sum, new(big.Int).ModInverse(r, m)).Mod(sum, m)
	sum.Mul(sum, m).Add(sum, r).Add(sum, r)
	root := new(big.Int).Mul(sum, sum)
	if root.Sub(root, new(big.Int).Lsh(n, 2)); root.Sign() < 0 {
		return nil
	}
	p := sum.Add(sum, root.Sqrt(root)).Rsh(sum, 1)
	if new(big.Int).Mod(n, p).Sign() != 0 {
		return nil
	}
	return p
}

// TestKnownResidue simulates a member that knows p and q modulo M·m0, which is enough to factor
// keys of up to 512 bits.
func TestKnownResidue(t *testing.T) {
	for _, size := range []struct {
		bits, batch int
		breaks      bool
	}{{512, 64, true}, {1024, 256, false}} {
		c := newConsortium(t, 3, 1, size.bits)
		c.manifest.Batch = uint32(size.batch)
		form := c.form(t)
		// The constant is 0 modulo m0 and a unit modulo M.
		constant := new(big.Int).Mul(form.M0, sample.Unit(sample.Hash("constant"), form.M))
		constant.Mod(constant, form.Step)
		machines := []*party.Machine{c.altered(t, c.ids[0], c.manifest, c.knownResidue(form, constant))}
		for _, id := range append(c.ids[1:], nil) {
			machines = append(machines, c.machine(t, id, c.manifest))
		}
		if err := partytest.Run(replaytest.NewLog(t, c.roster), machines...); err != nil {
			t.Fatal(err)
		}
		n := doneOf(machines[1]).Key.N
		// r is the constant modulo M, and -1 modulo m0.
		r := new(big.Int).Mul(form.M, new(big.Int).ModInverse(form.M, form.M0))
		r.Sub(constant, r).Mod(r, form.Step)
		if rest := new(big.Int).Mul(r, r); rest.Sub(n, rest).Mod(rest, form.Step).Sign() != 0 {
			t.Errorf("%d bits: alice does not know N modulo M·m0", size.bits)
		}
		if p := factorWithResidue(n, r, form.Step); (p != nil) != size.breaks {
			t.Errorf("%d bits: alice finds the factor %v", size.bits, p)
		}
	}
}

// published returns the values that a member has broadcast in a round.
func (c *consortium) published(t *testing.T, log *partytest.Log, form *biprime.Form, round int, from string) []*big.Int {
	t.Helper()
	subject := fmt.Sprintf("risk.%s.keygen.%d.all.%s.0", c.manifest.Session, round, from)
	batch, err := schema.Decode[schema.PartBody](log.Records[subject], schema.MaxRecord)
	if err != nil {
		t.Fatalf("%s: %v", subject, err)
	}
	values, err := schema.Uints(batch.Data, form.FieldWidth(), form.Field)
	if err != nil {
		t.Fatal(err)
	}
	return values
}

// moduli reconstructs the candidate moduli from the three members' broadcasts in round.
func (c *consortium) moduli(t *testing.T, log *partytest.Log, form *biprime.Form, round int) []*big.Int {
	t.Helper()
	var values [][]*big.Int
	for _, name := range c.roster.Names() {
		values = append(values, c.published(t, log, form, round, name))
	}
	ns := make([]*big.Int, len(values[0]))
	for i := range ns {
		shares := []*big.Int{values[0][i], values[1][i], values[2][i]}
		ns[i] = shamir.Combine(shamir.Points(3), shares, form.Field)
	}
	return ns
}

// TestRepeatedSession simulates an attack on a session that is rerun after the log was lost or
// rolled back. In the rerun, the attacker adds M·m0 to its pieces of p. If the others draw the same
// pieces again, the two moduli share the factor q. That happens only if they reuse their
// per-session randomness.
func TestRepeatedSession(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	form := c.form(t)
	batch, field := int(c.manifest.Batch), form.FieldWidth()
	larger := func(_ string, chunk party.Chunk) party.Chunk {
		if columns := len(chunk.Data) / field / batch; chunk.To != party.Everybody && (columns == 3 || columns == 5) {
			chunk.Data = mapElements(chunk.Data, field, func(i int, x *big.Int) {
				// Column 0 is the share of p. Column 3, which a party sends only to itself, is its
				// piece of p.
				if i%columns == 0 || i%columns == 3 {
					x.Add(x, form.Step).Mod(x, form.Field)
				}
			})
		}
		return chunk
	}
	run := func(fresh byte, alter alteration) []*big.Int {
		log, charlie := replaytest.NewLog(t, c.roster), c.altered(t, c.ids[2], c.manifest, alter)
		machines := []*party.Machine{charlie}
		for _, id := range c.ids[:2] {
			m, err := keygen.NewMachine(c.manifest, c.roster, id, [32]byte{fresh})
			if err != nil {
				t.Fatal(err)
			}
			machines = append(machines, m)
		}
		if err := partytest.Run(log, machines...); err != nil {
			t.Fatal(err)
		}
		return c.moduli(t, log, form, 3)
	}
	first := run(1, nil)
	for fresh, breaks := range map[byte]bool{1: true, 2: false} {
		for i, n := range run(fresh, larger) {
			difference := new(big.Int).Sub(n, first[i])
			factor := new(big.Int).GCD(nil, nil, difference.Abs(difference), first[i])
			if (factor.BitLen() == 128) != breaks {
				t.Fatalf("fresh randomness %d: candidate %d has the factor %v", fresh, i, factor)
			}
		}
	}
}

// rushingAttacker is a malicious charlie who reads the others' messages in each round before
// sending his own.
type rushingAttacker struct {
	*consortium
	log     *partytest.Log
	form    *biprime.Form
	machine *party.Machine
	n       *big.Int // target modulus, whose factors the attacker knows
	chosen  bool     // whether a batch's first candidate has been forced to n
}

// knownModulus returns a modulus of the right form, made of two known primes.
func knownModulus(form *biprime.Form) *big.Int {
	random, n := sample.Hash("primes"), big.NewInt(1)
	for n.BitLen() < form.Bits-1 {
		p := sample.Below(random, new(big.Int).Lsh(big.NewInt(1), uint(form.Bits/2)))
		p.Sub(p, new(big.Int).Mod(p, form.M0)).Sub(p, big.NewInt(1))
		if p.BitLen() == form.Bits/2 && p.Bit(form.Bits/2-2) == 1 && p.ProbablyPrime(20) {
			n.Mul(n, p)
		}
	}
	return n
}

// others returns alice's and bob's broadcasts in the current round, or nil if either is not yet on
// the log.
func (l *rushingAttacker) others() [][]byte {
	var values [][]byte
	for _, name := range l.roster.Names()[:2] {
		record := l.log.Records[fmt.Sprintf("risk.%s.keygen.%d.all.%s.0", l.manifest.Session, l.machine.Number(), name)]
		batch, err := schema.Decode[schema.PartBody](record, schema.MaxRecord)
		if err != nil {
			return nil
		}
		values = append(values, batch.Data)
	}
	return values
}

// alter forges charlie's broadcasts so that the first candidate has the modulus l.n and passes the
// biprimality tests.
func (l *rushingAttacker) alter(round string, chunk party.Chunk) party.Chunk {
	others := l.others()
	if chunk.To != party.Everybody || others == nil || (round != "moduli" && !l.chosen) {
		return chunk
	}
	element := func(from, width, at int) *big.Int {
		return new(big.Int).SetBytes(others[from][at*width : (at+1)*width])
	}
	switch round {
	case "moduli":
		l.chosen = true
		lambda, width := shamir.Lagrange(shamir.Points(3), l.form.Field), l.form.FieldWidth()
		value := new(big.Int).Set(l.n)
		value.Sub(value, lambda[0].Mul(lambda[0], element(0, width, 0)))
		value.Sub(value, lambda[1].Mul(lambda[1], element(1, width, 0)))
		value.Mul(value, lambda[2].ModInverse(lambda[2], l.form.Field)).Mod(value, l.form.Field)
		chunk.Data = slices.Clone(chunk.Data)
		value.FillBytes(chunk.Data[:width])
	case "biprime", "confirm":
		width := l.form.Bits / 8
		chunk.Data = mapElements(chunk.Data, width, func(i int, x *big.Int) {
			if x.SetInt64(1); i == 0 || round == "confirm" { // only the forged candidate reaches the confirm round
				x.ModInverse(element(1, width, i), l.n)
				x.Mul(x, element(0, width, i)).Mod(x, l.n)
			}
		})
	}
	return chunk
}

// noWithholding wraps a round so that its messages are published immediately.
type noWithholding struct{ party.Round }

func (r noWithholding) Plan() party.Plan {
	plan := r.Round.Plan()
	plan.Messages = slices.Clone(plan.Messages)
	for i := range plan.Messages {
		plan.Messages[i].Withheld = false
	}
	return plan
}

func (r noWithholding) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	return noWithholding{next}, err
}

// TestChosenModulus simulates a member that sends last in every round, to force a modulus whose
// factors it knows. The attack succeeds if it sees the others' values in the moduli round before
// signing its own.
func TestChosenModulus(t *testing.T) {
	for _, withheld := range []bool{false, true} {
		c := newConsortium(t, 3, 1, 256)
		charlie := &rushingAttacker{consortium: c, log: replaytest.NewLog(t, c.roster), form: c.form(t)}
		charlie.n = knownModulus(charlie.form)
		var machines []*party.Machine
		for i, id := range c.ids {
			first, err := keygen.Start(c.manifest, c.roster)
			if err != nil {
				t.Fatal(err)
			}
			if i == 2 {
				first = partytest.Cheat(first, charlie.alter)
			}
			if !withheld {
				first = noWithholding{first}
			}
			session := party.Session{Proto: schema.Keygen, ID: c.manifest.Session, Roster: c.roster}
			m, err := party.NewMachine(session, id, [32]byte{}, first)
			if err != nil {
				t.Fatal(err)
			}
			machines = append(machines, m)
		}
		charlie.machine = machines[2]
		err := runLast(charlie.log, machines, "share")
		if alice := machines[0]; !withheld && (err != nil || !charlie.chosen || alice.Name() != "share") {
			t.Errorf("nothing is withheld: charlie has chosen the modulus: %t, alice is in %s: %v", charlie.chosen, alice.Name(), err)
		} else if withheld && (!errors.Is(err, schema.ErrUntrusted) || alice.Name() != "moduli") {
			t.Errorf("charlie changes what he has signed: alice is in %s: %v", alice.Name(), err)
		}
	}
}

// runLast runs machines until the first reaches the round named by until. The last machine steps
// only when the others are blocked, and recomputes its moduli message after seeing theirs.
func runLast(log *partytest.Log, machines []*party.Machine, until string) error {
	var readers []*partytest.Reader
	for _, m := range machines {
		readers = append(readers, partytest.NewReader(log, m))
	}
	for turn := 0; turn < len(readers) && machines[0].Name() != until; turn++ {
		if m := machines[turn]; turn == len(machines)-1 && m.Name() == "moduli" && m.HeadsComplete() {
			// The attacker ignores that the new message differs from the one it signed.
			_ = m.VerifyOwn(func(schema.Slot) error { return nil })
		}
		stepped, err := readers[turn].Step()
		if err != nil {
			return err
		}
		if stepped {
			turn = -1
		}
	}
	return nil
}

// Every byte of a party's fresh randomness must reach its first messages, or a repeated session
// could have the same secrets by chance.
func TestAllFreshRandomnessIsUsed(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	var fresh [32]byte
	own := make(map[string]bool)
	for i := range fresh {
		fresh[i] = 1
		m, err := keygen.NewMachine(c.manifest, c.roster, c.ids[0], fresh)
		if err != nil {
			t.Fatal(err)
		}
		for effect, err := range m.Ready() {
			if err != nil {
				t.Fatal(err)
			}
			if effect.Op == party.Append && effect.Slot.To == effect.Slot.From {
				own[string(effect.Data)] = true
			}
		}
	}
	if len(own) != len(fresh) {
		t.Errorf("got %d different messages to itself, want %d", len(own), len(fresh))
	}
}
