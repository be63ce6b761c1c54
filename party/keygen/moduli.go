package keygen

import (
	"fmt"
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/shamir"
	"riskprop/party"
	"riskprop/schema"
)

// moduli is the round in which every party multiplies its shares of p and q, adds its share of
// zero, and broadcasts the result (PROTOCOL.md, section 2.5; [BF97, section 2]). The values lie on
// a polynomial of degree 2t whose value at 0 is N. All parties then discard the same moduli by
// trial division, using the primes above the sieve bound B1 and up to B2 (trial_to).
//
// The broadcast values are withheld until every party has committed to its own in a head. Otherwise
// the last sender could choose N freely. This does not stop a party that lies in earlier rounds.
type moduli struct {
	*setup
	stats Stats // totals so far, including this batch; set by withStats
	// sums holds this party's three shares for each candidate: one of p, one of q, and one of zero
	// that masks their product. It is nil for an auditor.
	sums   []*big.Int
	pieces [][2]*big.Int // this party's pieces of p and q per candidate; nil for an auditor
}

// modulus is a modulus N with the party's own pieces and shares of p and q. An auditor has neither.
type modulus struct {
	n      *big.Int
	pieces [2]*big.Int
	shares [2]*big.Int
}

// withStats adds r's batch to stats, and returns a copy of r with those totals.
func (r *moduli) withStats(stats Stats) *moduli {
	counted := *r
	counted.stats = stats
	counted.stats.Attempts++
	counted.stats.Candidates += r.batch
	return &counted
}

func (r *moduli) Plan() party.Plan {
	about := party.About{
		Summary: searchSummary,
		Purpose: "The banks reveal the product N = p·q of each candidate, and discard those with small factors.",
		Public:  "shares of candidate moduli",
	}
	messages := party.EachToAll(r.n, r.fieldWidth, r.batch)
	for i := range messages {
		messages[i].Withheld = true
	}
	return r.plan("moduli", about, r.stats, messages)
}

func (r *moduli) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	values := make([]*big.Int, r.batch)
	for c := range values {
		row := r.sums[c*columns : (c+1)*columns]
		value := new(big.Int).Mul(row[shareP], row[shareQ])
		value.Add(value, row[shareZero])
		values[c] = value.Mod(value, r.form.Field)
	}
	return broadcast(values, r.fieldWidth)
}

func (r *moduli) Verify(_ party.Message, data []byte) error {
	return schema.CheckUints(data, r.fieldWidth, r.form.Field)
}

func (r *moduli) Next(in party.Inbox) (party.Round, error) {
	values, err := uints(in.Broadcast, r.fieldWidth, r.form.Field)
	if err != nil {
		return nil, err
	}
	ns, err := r.open(values)
	if err != nil {
		return nil, err
	}
	var survivors []modulus
	for c, survives := range r.trial.Survivors(ns) {
		if !survives {
			continue
		}
		one := modulus{n: ns[c]}
		if in.Self >= 0 {
			one.pieces = r.pieces[c]
			one.shares = [2]*big.Int{r.sums[c*columns+shareP], r.sums[c*columns+shareQ]}
		}
		survivors = append(survivors, one)
	}
	if len(survivors) == 0 {
		return r.newAttempt(r.stats), nil
	}
	stats := r.stats
	stats.Tested += len(survivors)
	return &biprimality{setup: r.setup, stats: stats, survivors: survivors, bases: 1}, nil
}

// open interpolates the modulus of every candidate. It returns an error if a modulus does not have
// the required form, or if the parties' values do not lie on one polynomial of degree 2t.
func (r *moduli) open(values [][]*big.Int) ([]*big.Int, error) {
	ns := combine(values[:r.multipliers()], shamir.Lagrange(shamir.Points(r.multipliers()), r.form.Field), r.form.Field)
	for c, n := range ns {
		if r.n > r.multipliers() && !shamir.Consistent(shamir.Points(r.n), column(values, c), 2*r.t, r.form.Field) {
			return nil, r.inconsistent(fmt.Errorf("the shares of modulus %d are inconsistent", c))
		}
		err := r.form.CheckModulus(n)
		if err == nil && r.verifies() {
			err = r.public.CheckResidue(n)
		}
		if err != nil {
			return nil, r.inconsistent(fmt.Errorf("modulus %d: %w", c, err))
		}
	}
	return ns, nil
}

// column returns element c of every list.
func column(lists [][]*big.Int, c int) []*big.Int {
	elements := make([]*big.Int, len(lists))
	for i, list := range lists {
		elements[i] = list[c]
	}
	return elements
}

// combine returns the element-wise linear combination of lists modulo m. It treats coefficients
// above m/2 as negative. This makes the Lagrange coefficients for points 1, 2, … small, so
// multiplying by them is cheap.
func combine(lists [][]*big.Int, coefficients []*big.Int, m *big.Int) []*big.Int {
	out, half := make([]*big.Int, len(lists[0])), new(big.Int).Rsh(m, 1)
	coefficients = slices.Clone(coefficients)
	for j, c := range coefficients {
		if c.Cmp(half) > 0 {
			coefficients[j] = new(big.Int).Sub(c, m)
		}
	}
	for k := range out {
		sum, term := new(big.Int), new(big.Int)
		for j, list := range lists {
			sum.Add(sum, term.Mul(list[k], coefficients[j]))
		}
		out[k] = sum.Mod(sum, m)
	}
	return out
}
