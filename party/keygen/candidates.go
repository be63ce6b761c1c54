package keygen

import (
	"io"
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// candidates is the round in which every party generates its additive pieces of the candidate
// primes p and q, whose residues modulo M, a product of small primes, are public. It shares the
// pieces over a field larger than N (PROTOCOL.md, section 2.4; [BF97, section 2]). It also shares
// zero with degree 2t, to mask the product of shares in the moduli round. Each party sends its
// pieces to itself; the others receive only shares.
type candidates struct {
	*setup
	units [][]*big.Int // set only by afterSieve
}

// Offsets of one candidate's values within a message. pieceP and pieceQ appear only in the message
// that a party sends to itself.
const (
	shareP = iota
	shareQ
	shareZero
	columns
	pieceP     = columns
	pieceQ     = columns + 1
	ownColumns = columns + 2
)

func (r *candidates) Plan() party.Plan {
	about := party.About{
		Summary: searchSummary,
		Purpose: "Each bank shares its secret pieces of a batch of candidate primes p and q.",
		Sealed:  "shares of candidate primes",
		Own:     "its pieces of the candidate primes",
	}
	messages := party.EachToEach(r.n, r.n, r.fieldWidth, columns*r.batch)
	for i := range messages {
		if messages[i].From == messages[i].To {
			messages[i].Min, messages[i].Max = ownColumns*r.batch, ownColumns*r.batch
		}
	}
	return r.plan("candidates", about, Stats{}, messages)
}

func (r *candidates) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	residues := r.residues(s.Self())
	pieces, out := s.Stream("pieces"), newShareLists(r.n, ownColumns*r.batch*r.fieldWidth)
	coefficients, zeros := s.Stream("coefficients"), s.Stream("zeros")
	for c := range r.batch {
		p := r.form.Piece(s.Self()+1, residues[2*c], pieces)
		q := r.form.Piece(s.Self()+1, residues[2*c+1], pieces)
		r.share(out, coefficients, p, r.t)
		r.share(out, coefficients, q, r.t)
		r.share(out, zeros, new(big.Int), 2*r.t)
		own := schema.AppendUint(out[s.Self()], p, r.fieldWidth)
		out[s.Self()] = schema.AppendUint(own, q, r.fieldWidth)
	}
	return out.send
}

func (r *candidates) share(out shareLists, stream io.Reader, secret *big.Int, degree int) {
	out.add(shamir.Share(stream, secret, degree, r.n, r.form.Field), r.fieldWidth)
}

// residues returns this party's additive pieces of p mod M and q mod M for each candidate, called
// b_i in PROTOCOL.md. The residues are public, and belong to the first party alone.
func (r *candidates) residues(self int) []*big.Int {
	if !r.verifies() {
		return r.sievedResidues(self)
	}
	a, b := new(big.Int), new(big.Int)
	if self == 0 {
		a.Mod(r.public.Residues[0], r.form.M)
		b.Mod(r.public.Residues[1], r.form.M)
	}
	return slices.Repeat([]*big.Int{a, b}, r.batch)
}

func (r *candidates) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.fieldWidth, r.form.Field)
}

func (r *candidates) Next(in party.Inbox) (party.Round, error) {
	next := &moduli{setup: r.setup}
	if in.Self < 0 {
		return next, nil
	}
	lists, err := uints(in.Private, r.fieldWidth, r.form.Field)
	if err != nil {
		return nil, err
	}
	own := lists[in.Self]
	shares := make([]*big.Int, 0, columns*r.batch)
	for c := range r.batch {
		shares = append(shares, own[c*ownColumns:c*ownColumns+columns]...)
		next.pieces = append(next.pieces, [2]*big.Int{own[c*ownColumns+pieceP], own[c*ownColumns+pieceQ]})
	}
	lists[in.Self] = shares
	next.sums = sumMod(lists, r.form.Field)
	return next, nil
}
