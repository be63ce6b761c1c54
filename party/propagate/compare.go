package propagate

import (
	"fmt"
	"iter"
	"math/big"
	"math/bits"
	"slices"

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

// tieBits returns the width of the numbers that break ties, or 0 if the session has none.
func (c *alertState) tieBits() int {
	if !ranks(c.Manifest) {
		return 0
	}
	return bits.Len(uint(slices.Max(c.announced)))
}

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

// openingPlan returns the plan of a round in which every member broadcasts its share of a secret
// bit vector. The size argument is the length of the secret vector in bytes.
func (c *alertState) openingPlan(name string, about party.About, size int) party.Plan {
	messages := party.EachToAll(c.n, ladder.Word, c.sharing.Planes()*size/ladder.Word)
	return party.Plan{Name: name, About: about, Phase: Opening, Messages: messages}
}

// broadcast yields the concatenated shares as one message to all members.
func broadcast(shares []ladder.Vector) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		yield(party.Chunk{To: party.Everybody, Data: ladder.Concat(shares...).Bytes()}, nil)
	}
}

// multiply returns the messages in which this party, if it is one of the first 2t+1, reshares its
// products.
func (c *alertState) multiply(s *party.Secrets, products func() ladder.Vector) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if c.self < c.sharing.Multipliers() {
			c.share(s, products(), yield)
		}
	}
}

// reduce returns this party's shares of the reshared products, which have size bytes per bit plane.
func (c *alertState) reduce(in party.Inbox, size int) ladder.Vector {
	shares := make([]ladder.Vector, c.sharing.Multipliers())
	for dealer := range shares {
		shares[dealer] = c.sharing.Share(dealer, in.Self, size, in.Private[dealer])
	}
	return c.sharing.Reduce(shares)
}

// Verify accepts any data, because every byte string of the planned length is a valid share.
func (c *alertState) Verify(party.Message, []byte) error { return nil }

// deal is the round that secret-shares the terms of each alert value, bit by bit; see PROTOCOL.md,
// section 4.5. An alert value is the sum of t+1 terms, where t is the key's threshold. The
// account's bank shares term 0, the masked value. The t members that masked the value share terms 1
// to t, which are their negated masks. The sum is modulo 2^alertValueBits, and includes a carry of
// at most t from the lower bits. The account's bank also shares a number that breaks ties.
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

func (r *deal) dealtSize(dealer int) int {
	return r.termsSize(dealer, r.Key.Threshold+1) + r.tieBits()*r.size(dealer)
}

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
		if ranks(r.Manifest) {
			// The numbers must not follow the accounts' order, or they would undo the shuffle.
			ties := permutation[uint64](r.accounts(), s.Stream("ties"))
			lists = append(lists, ladder.Lists(ties, r.tieBits())...)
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
	next := &add{alertState: r.alertState, circuit: ladder.NewCircuit(terms), ties: r.tiesIn(dealt)}
	if !ranks(r.Manifest) {
		next.circuit = next.circuit.WithRungs()
	}
	return next, nil
}

// tiesIn returns this party's shares of the bits of the tie numbers, given each member's vector.
func (r *deal) tiesIn(dealt []ladder.Vector) (ties []ladder.Vector) {
	for bit := range r.tieBits() {
		byOwner := make([]ladder.Vector, r.n)
		for owner, v := range dealt {
			first := r.termsSize(owner, r.Key.Threshold+1) + bit*r.size(owner)
			byOwner[owner] = v.Slice(first, first+r.size(owner))
		}
		ties = append(ties, ladder.Concat(byOwner...))
	}
	return ties
}

// add is the round that computes one bit of every alert value, by running an adder circuit on the
// terms shared in the deal round. The first 2t+1 members, where t is the key's threshold, multiply
// their shares and reshare the products; see PROTOCOL.md, section 4.5.
type add struct {
	*alertState
	bit     int
	circuit ladder.Circuit  // state of the adder circuit; zero for an auditor
	ties    []ladder.Vector // shares of the bits of the tie numbers, kept for the ranking
}

func addName(bit int) string { return fmt.Sprintf("add.%d", bit) }

func (r *add) dealtSize(int) int {
	if !ranks(r.Manifest) {
		return ladder.Products(r.Key.Threshold+1, r.bit) * r.starts[r.n]
	}
	return r.Key.Threshold * r.starts[r.n]
}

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
	return r.multiply(s, r.circuit.Multiply)
}

func (r *add) Next(in party.Inbox) (party.Round, error) {
	next := *r
	next.bit++
	if in.Self >= 0 {
		next.circuit = r.circuit.Next(r.reduce(in, r.dealtSize(in.Self)))
	}
	switch {
	case next.bit < r.alertValueBits():
		return &next, nil
	case !ranks(r.Manifest):
		return newFlags(r.alertState, next.circuit), nil
	}
	return newRank(&next), nil
}
