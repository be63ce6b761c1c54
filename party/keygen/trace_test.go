package keygen

import (
	"math/big"

	"riskprop/party"
)

// Trace records the secrets of all parties in a session.
type Trace struct {
	Attempts []*Attempt
	Phi      []*big.Int // each party's share of φ(N): the sum of the values it received in the share round
	Passes   [2]Pass
}

// Pass records one pass through the product and theta rounds. Slices are indexed by member.
type Pass struct {
	Beta []*big.Int // sum of the shares of β that each party received
	Sums []*big.Int // each party's sum of product shares, S_j in PROTOCOL.md
}

// Attempt is one batch of candidates. Lists are indexed by member, then by candidate.
type Attempt struct {
	Pieces [][][2]*big.Int // additive pieces of p and q
	P      [][]*big.Int    // summed shares of p
	Q      [][]*big.Int    // shares of q
	Zero   [][]*big.Int    // degree-2t shares of zero
	Public [][]*big.Int    // values broadcast in the moduli round
	Opened []*big.Int      // modulus N of each candidate
	// The remaining fields are set only if the batch reached the confirm round.
	Transcript [32]byte     // transcript hash before the confirm round
	Confirmed  []*big.Int   // moduli tested in the confirm round
	Powers     [][]*big.Int // each member's broadcast powers, ordered by base and then by modulus
}

// NewTrace returns an empty trace of a session with n members.
func NewTrace(n int) *Trace {
	pass := func() Pass { return Pass{Beta: make([]*big.Int, n), Sums: make([]*big.Int, n)} }
	return &Trace{Phi: make([]*big.Int, n), Passes: [2]Pass{pass(), pass()}}
}

// Record wraps first so that it and later rounds record member's secrets in w.
func (w *Trace) Record(first party.Round, member int) party.Round {
	return &tracedRound{first, w, member}
}

type tracedRound struct {
	party.Round
	trace  *Trace
	member int
}

func (r *tracedRound) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	if err != nil {
		return nil, err
	}
	if current, ok := r.Round.(*search); ok {
		if opened, ok := current.test.(*moduli); ok {
			if err := r.trace.addModuli(opened, in, r.member); err != nil {
				return nil, err
			}
		}
		if tested, ok := current.test.(*confirm); ok {
			r.trace.addConfirm(tested.biprimality, in)
		}
	}
	switch found := next.(type) {
	case *product:
		r.trace.Phi[r.member], r.trace.Passes[found.pass-1].Beta[r.member] = found.phi, found.beta
	case *theta:
		r.trace.Passes[found.pass-1].Sums[r.member] = found.sum
	}
	if next.Plan().Final {
		return next, nil
	}
	return &tracedRound{next, r.trace, r.member}, nil
}

// addModuli records member's state at the end of the moduli round.
func (w *Trace) addModuli(r *moduli, in party.Inbox, member int) error {
	for len(w.Attempts) < r.stats.Attempts {
		w.Attempts = append(w.Attempts, &Attempt{Pieces: make([][][2]*big.Int, r.n),
			P: make([][]*big.Int, r.n), Q: make([][]*big.Int, r.n), Zero: make([][]*big.Int, r.n)})
	}
	a := w.Attempts[r.stats.Attempts-1]
	a.Pieces[member] = r.pieces
	for c := range r.batch {
		a.P[member] = append(a.P[member], r.sums[c*columns+shareP])
		a.Q[member] = append(a.Q[member], r.sums[c*columns+shareQ])
		a.Zero[member] = append(a.Zero[member], r.sums[c*columns+shareZero])
	}
	values, err := uints(in.Broadcast, r.form.FieldWidth(), r.form.Field)
	if err != nil {
		return err
	}
	a.Public = values
	a.Opened, err = r.open(values)
	return err
}

// addConfirm records the confirm round's messages, which have already been verified.
func (w *Trace) addConfirm(r *biprimality, in party.Inbox) {
	a := w.Attempts[r.stats.Attempts-1]
	a.Transcript, a.Confirmed, a.Powers = in.Transcript, nil, nil
	for _, m := range r.survivors {
		a.Confirmed = append(a.Confirmed, m.n)
	}
	for _, data := range in.Broadcast {
		powers, _ := r.values(data)
		a.Powers = append(a.Powers, powers)
	}
}
