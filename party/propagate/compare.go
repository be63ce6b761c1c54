package propagate

import (
	"fmt"
	"iter"
	"math/big"

	"riskprop/crypto/ladder"
	"riskprop/party"
)

// alertState is the state shared by the rounds that select alerts, from the deal round to the
// release round. The secret-shared vectors have one element per account, grouped by bank in roster
// order. An account's bank is called its owner, and its index in the owner's shuffled order is
// called its position.
type alertState struct {
	*agreed
	sharing ladder.Sharing
	starts  []int    // member i's accounts occupy bytes starts[i]:starts[i+1] of each ladder.Vector plane
	masked  []uint64 // this party's masked alert values, in shuffled order; nil for an auditor
}

// size returns the number of bytes that the given owner's accounts occupy in each bit plane of a
// [ladder.Vector].
func (c *alertState) size(owner int) int { return c.starts[owner+1] - c.starts[owner] }

// ownerSlice returns the section of v that belongs to the given owner's accounts.
func (c *alertState) ownerSlice(owner int, v ladder.Vector) ladder.Vector {
	return v.Slice(c.starts[owner], c.starts[owner+1])
}

// dealingPlan returns the plan of a round in which members 0 to dealers-1 each secret-share a
// vector. Member i's vector has size(i) bytes per bit plane.
func (c *alertState) dealingPlan(name string, about party.About, dealers int, size func(dealer int) int) party.Plan {
	plan := party.Plan{Name: name, About: about, Phase: Comparison, Rest: c.roundsAfter(name)}
	for from := range dealers {
		for to := range c.n {
			count := c.sharing.Dealt(from, to, size(from)) / ladder.Word
			plan.Messages = append(plan.Messages, fixedMessage(from, to, ladder.Word, count))
		}
	}
	return plan
}

// share splits secret into shares and yields one message for each member.
func (c *alertState) share(s *party.Secrets, secret ladder.Vector, yield func(party.Chunk, error) bool) {
	for to, message := range c.sharing.Deal(c.self, secret, s.Stream("seeds")) {
		if !yield(party.Chunk{To: to, Data: message}, nil) {
			return
		}
	}
}

// Verify accepts any data, because every byte string of the planned length is a valid share.
func (c *alertState) Verify(party.Message, []byte) error { return nil }

// deal is the round that secret-shares the terms of each alert value, bit by bit; see PROTOCOL.md,
// section 4.5. An alert value is the sum of t+1 terms, where t is the key's threshold. The
// account's bank shares term 0, the masked value. The t members that masked the value share terms 1
// to t, which are their negated masks. The sum is modulo 2^alertValueBits, and includes a carry of
// at most t from the lower bits.
type deal struct {
	*alertState
	transcript [32]byte // transcript hash before the mask round, used to rederive the masks
}

// newDeal returns the deal round, given this party's decrypted but still masked plaintexts.
func newDeal(masks *decryption, plaintexts []*big.Int) *deal {
	c := &alertState{agreed: masks.agreed, starts: make([]int, masks.n+1)}
	c.sharing = ladder.Sharing{Parties: c.n, Threshold: c.Key.Threshold}
	for owner, accounts := range c.announced {
		c.starts[owner+1] = c.starts[owner] + ladder.Size(accounts)
	}
	if c.self >= 0 {
		c.masked = c.windows(c.accounts(), func(i int) *big.Int { return plaintexts[i] })
	}
	return &deal{c, masks.transcript}
}

// termsSize returns the combined size of dealer's terms with indexes in [0, terms), in bytes per
// bit plane.
func (r *deal) termsSize(dealer, terms int) (size int) {
	for j := range terms {
		size += r.alertValueBits() * r.size(r.helpedOwner(dealer, j))
	}
	return size
}

func (r *deal) dealtSize(dealer int) int { return r.termsSize(dealer, r.Key.Threshold+1) }

func (r *deal) Plan() party.Plan {
	about := party.About{
		Summary: "shares of scores and masks",
		Purpose: "The banks share the masked scores and the masks, bit by bit.",
		Sealed:  "shares of bits",
		Own:     "its own shares",
	}
	return r.dealingPlan("deal", about, r.n, r.dealtSize)
}

func (r *deal) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		lists := ladder.Lists(r.masked, r.alertValueBits())
		for j := 1; j <= r.Key.Threshold; j++ {
			owner := r.helpedOwner(r.self, j)
			term := r.windows(r.announced[owner], func(i int) *big.Int { return r.maskOf(s, r.transcript, owner, i) })
			for position := range term {
				term[position] = -term[position]
			}
			lists = append(lists, ladder.Lists(term, r.alertValueBits())...)
		}
		r.share(s, r.sharing.Embed(lists), yield)
	}
}

func (r *deal) Next(in party.Inbox) (party.Round, error) {
	if in.Self < 0 {
		return &add{alertState: r.alertState}, nil
	}
	dealt := make([]ladder.Vector, r.n)
	for dealer, message := range in.Private {
		dealt[dealer] = r.sharing.Share(dealer, in.Self, r.dealtSize(dealer), message)
	}
	terms := make([][]ladder.Vector, r.alertValueBits())
	for bit := range terms {
		for j := r.Key.Threshold; j >= 0; j-- { // the owner's term comes last
			byOwner := make([]ladder.Vector, r.n)
			for dealer, v := range dealt {
				owner := r.helpedOwner(dealer, j)
				first := r.termsSize(dealer, j) + bit*r.size(owner)
				byOwner[owner] = v.Slice(first, first+r.size(owner))
			}
			terms[bit] = append(terms[bit], ladder.Concat(byOwner...))
		}
	}
	return &add{alertState: r.alertState, circuit: ladder.NewCircuit(terms)}, nil
}

// add is the round that computes one bit of every alert value, by running an adder circuit on the
// terms shared in the deal round. The first 2t+1 members, where t is the key's threshold, multiply
// their shares and reshare the products; see PROTOCOL.md, section 4.5.
type add struct {
	*alertState
	bit     int
	circuit ladder.Circuit // state of the adder circuit; zero for an auditor
}

func addName(bit int) string { return fmt.Sprintf("add.%d", bit) }

func (r *add) dealtSize(int) int { return ladder.Products(r.Key.Threshold+1, r.bit) * r.starts[r.n] }

func (r *add) Plan() party.Plan {
	about := party.About{
		Summary: "shares of sums, bit by bit",
		Purpose: "The banks remove the masks from one bit of all scores, on shares that nobody can read alone.",
		Sealed:  "shares of products of bits",
		Own:     "its own shares",
	}
	return r.dealingPlan(addName(r.bit), about, r.sharing.Multipliers(), r.dealtSize)
}

func (r *add) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if r.self < r.sharing.Multipliers() {
			r.share(s, r.circuit.Multiply(), yield)
		}
	}
}

func (r *add) Next(in party.Inbox) (party.Round, error) {
	next := &add{alertState: r.alertState, bit: r.bit + 1}
	if in.Self >= 0 {
		shares := make([]ladder.Vector, r.sharing.Multipliers())
		for dealer := range shares {
			shares[dealer] = r.sharing.Share(dealer, in.Self, r.dealtSize(dealer), in.Private[dealer])
		}
		next.circuit = r.circuit.Next(r.sharing.Reduce(shares))
	}
	if next.bit < r.alertValueBits() {
		return next, nil
	}
	first := &flags{alertState: r.alertState, circuit: next.circuit}
	for _, accounts := range r.announced {
		first.descents = append(first.descents,
			ladder.NewDescent(accounts, r.Manifest.Budget(accounts), r.alertValueBits()))
	}
	return first, nil
}
