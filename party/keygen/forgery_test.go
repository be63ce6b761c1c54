package keygen

import (
	"fmt"
	"iter"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// forgery is a key generation in which some members cheat. They send last in every round, and are
// told all messages, even sealed ones. No real cheat knows that much, but it lets a test get past
// the checks that it is not aimed at. All other members and the auditor are unchanged.
type forgery struct {
	*setup
	manifest   schema.PropagateManifest
	identities []*party.Identity
	log        *partytest.Log
	sent       map[route][]*big.Int // each message as it was sent

	cheats     []int               // in the order in which they send
	deviations map[int][]deviation // by member
	noWithhold bool                // whether withheld parts are published at once
}

// route identifies a message. A search round has the name of its test, so only the first batch is
// dealt in a round named candidates.
type route struct {
	round    string
	from, to int
}

// message is a message that a cheat is about to send. Signed values include the encoding's offset.
type message struct {
	route
	state  party.Round // the sender's current round
	values []*big.Int
}

// deviation changes the values of a message in place.
type deviation func(m message)

// newForgery returns a forgery with the largest threshold that members allows.
func newForgery(t testing.TB, version uint8, members, bits int) *forgery {
	t.Helper()
	return newForgeryWithThreshold(t, version, members, (members-1)/2, bits)
}

func newForgeryWithThreshold(t testing.TB, version uint8, members, threshold, bits int) *forgery {
	t.Helper()
	var names []string
	for i := range members {
		names = append(names, fmt.Sprint("bank", i))
	}
	roster, identities, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	f := &forgery{
		manifest: schema.PropagateManifest{Version: version, Session: "test", Roster: roster.Digest(),
			KeyBits: uint32(bits), Threshold: uint32(threshold)},
		identities: identities,
		log:        partytest.NewLog(roster), // no replay: replaytest imports this package
		sent:       make(map[route][]*big.Int),
		deviations: make(map[int][]deviation),
	}
	first, err := StartOwn(f.manifest, roster)
	if err != nil {
		t.Fatal(err)
	}
	f.setup = first.(*search).setup
	return f
}

// lie makes member a cheat, and adds to its deviations.
func (f *forgery) lie(member int, deviate deviation) {
	if !slices.Contains(f.cheats, member) {
		f.cheats = append(f.cheats, member)
	}
	f.deviations[member] = append(f.deviations[member], deviate)
}

// reader starts a member, or the auditor if member is -1.
func (f *forgery) reader(t testing.TB, member int) *partytest.Reader {
	t.Helper()
	var identity *party.Identity
	if member >= 0 {
		identity = f.identities[member]
	}
	session := party.Session{Proto: schema.Propagate, ID: f.manifest.Session, Roster: f.roster}
	m, err := party.NewMachine(session, identity, [32]byte{}, forgedRound{f.newAttempt(Stats{}), f})
	if err != nil {
		t.Fatal(err)
	}
	return partytest.NewReader(f.log, m)
}

// run runs everyone until all have finished, failed or are blocked. It returns the readers of the
// auditor and the honest members.
func (f *forgery) run(t testing.TB) []*partytest.Reader {
	t.Helper()
	var honest []*partytest.Reader
	for member := -1; member < f.n; member++ {
		if !slices.Contains(f.cheats, member) {
			honest = append(honest, f.reader(t, member))
		}
	}
	all := slices.Clone(honest)
	for _, member := range f.cheats {
		all = append(all, f.reader(t, member))
	}
	stepInOrder(all...)
	return honest
}

// stepInOrder always steps the first reader that can make progress. A reader keeps its error.
func stepInOrder(readers ...*partytest.Reader) {
	for turn := 0; turn < len(readers); turn++ {
		if r := readers[turn]; r.Err() != nil {
			r.Close()
		} else if stepped, _ := r.Step(); stepped {
			turn = -1
		}
	}
}

// forgedRound wraps a round, to apply the sender's deviations and record its messages.
type forgedRound struct {
	party.Round
	f *forgery
}

func (r forgedRound) Plan() party.Plan {
	plan := r.Round.Plan()
	plan.Protocol = r.f.manifest.Protocol()
	for i := range plan.Messages {
		plan.Messages[i].Withheld = plan.Messages[i].Withheld && !r.f.noWithhold
	}
	return plan
}

func (r forgedRound) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		plan := r.Round.Plan()
		for chunk, err := range r.Round.Send(s) {
			m := message{route: route{plan.Name, s.Self(), chunk.To}, state: r.Round}
			at := slices.IndexFunc(plan.Messages, func(p party.Message) bool { return p.From == m.from && p.To == m.to })
			width := plan.Messages[at].Width
			for element := range slices.Chunk(chunk.Data, width) {
				m.values = append(m.values, new(big.Int).SetBytes(element))
			}
			for _, deviate := range r.f.deviations[m.from] {
				deviate(m)
			}
			r.f.sent[m.route] = m.values
			chunk.Data = nil
			for _, value := range m.values {
				chunk.Data = schema.AppendUint(chunk.Data, value, width)
			}
			if !yield(chunk, err) {
				return
			}
		}
	}
}

func (r forgedRound) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	if err != nil || next.Plan().Final {
		return next, err
	}
	return forgedRound{next, r.f}, nil
}

func num(x int) *big.Int           { return big.NewInt(int64(x)) }
func plus(a, b *big.Int) *big.Int  { return new(big.Int).Add(a, b) }
func minus(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) }
func times(a, b *big.Int) *big.Int { return new(big.Int).Mul(a, b) }

// over returns a/b modulo m.
func over(a, b, m *big.Int) *big.Int {
	x := times(a, new(big.Int).ModInverse(b, m))
	return x.Mod(x, m)
}

// shift adds offset to the field element x.
func (f *forgery) shift(x, offset *big.Int) { x.Mod(plus(x, offset), f.form.Field) }

// delta returns Δ = n!.
func (f *forgery) delta() *big.Int { return new(big.Int).MulRange(1, int64(f.n)) }

// piece returns a member's piece of a candidate of the first batch. column is pieceP or pieceQ.
func (f *forgery) piece(member, candidate, column int) *big.Int {
	return f.sent[route{"candidates", member, member}][candidate*ownColumns+column]
}

// othersDealt returns the sum of the secrets that all members but one have shared for the first
// candidate. column is shareP or shareQ.
func (f *forgery) othersDealt(except, column int) *big.Int {
	sum := new(big.Int)
	for from := range f.n {
		if from == except {
			continue
		}
		var shares []*big.Int
		for to := range f.n {
			shares = append(shares, f.sent[route{"candidates", from, to}][column])
		}
		f.shift(sum, shamir.Combine(shamir.Points(f.n), shares, f.form.Field))
	}
	return sum
}

// prime returns a prime of the given length whose two highest bits are set, and which is congruent
// to residue modulo Step. It depends only on the arguments.
func (f *forgery) prime(bits int, residue *big.Int, seed int) *big.Int {
	random := sample.Hash(fmt.Sprint("prime", bits, residue, seed))
	for {
		x := plus(sample.Bits(random, bits-3), new(big.Int).Lsh(num(13), uint(bits-4)))
		x.Sub(x, new(big.Int).Mod(minus(x, residue), f.form.Step))
		if x.ProbablyPrime(0) {
			return x
		}
	}
}

// plant is a deviation that makes the sharings of the first candidate hold p and q, and its modulus
// be n, whatever the other members have dealt.
func (f *forgery) plant(p, q, n *big.Int) deviation {
	return func(m message) {
		if m.round != "candidates" {
			return
		}
		m.values[shareP].Mod(minus(p, f.othersDealt(m.from, shareP)), f.form.Field)
		m.values[shareQ].Mod(minus(q, f.othersDealt(m.from, shareQ)), f.form.Field)
		f.shift(m.values[shareZero], minus(n, times(p, q)))
	}
}

// fakeTests is a deviation that makes n pass the biprime and confirm rounds, by choosing the
// sender's values to fit those of the others.
func (f *forgery) fakeTests(n *big.Int) deviation {
	return func(m message) {
		if m.to != party.Everybody || (m.round != "biprime" && m.round != "confirm") {
			return
		}
		test := m.state.(*search).test
		if retest, ok := test.(*confirm); ok {
			test = retest.biprimality
		}
		survivors := test.(*biprimality).survivors
		for i, value := range m.values {
			if survivors[i%len(survivors)].n.Cmp(n) != 0 {
				continue
			}
			others := num(1) // the product of the values of all other members but the first
			for from := 1; from < f.n; from++ {
				if from != m.from {
					others.Mod(times(others, f.sent[route{m.round, from, m.to}][i]), n)
				}
			}
			value.Set(others)
			if m.from > 0 {
				value.Set(over(f.sent[route{m.round, 0, m.to}][i], others, n))
			}
		}
	}
}

// sharePhi is a deviation that makes the sharing in the share round hold phi, in place of the sum
// that the members derive from their pieces of the given candidate.
func (f *forgery) sharePhi(candidate *int, phi *big.Int) deviation {
	return func(m message) {
		if m.round != "share" {
			return
		}
		offset := minus(phi, plus(m.state.(*share).math.N, num(1)))
		for member := range f.n {
			offset.Add(offset, plus(f.piece(member, *candidate, pieceP), f.piece(member, *candidate, pieceQ)))
		}
		m.values[0].Add(m.values[0], times(f.delta(), offset))
	}
}

// outvote changes share, which the sender of m broadcasts, so that the first t+1 members' shares
// open to offset more, modulo modulus. Only the degree of the sharing gives this away.
func (f *forgery) outvote(m message, share, offset, modulus *big.Int) {
	lagrange := shamir.Lagrange(shamir.Points(f.t+1), modulus)[m.from]
	share.Mod(plus(share, over(offset, lagrange, modulus)), modulus)
}
