package analysis

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/party/plain"
)

// Account is what a bank can say about one of its accounts after a propagation.
type Account struct {
	ledger.Score
	Rank       int     // from 1, the highest score; equal scores have equal ranks. 0: the score is withheld
	RankAlone  int     // where the scores of all other banks are 0, so by what this bank knows alone
	Percentile float64 // of the bank's scores that are lower, in percent

	// What the score consists of. The parts add up to it.
	Self       float64 // what has stayed of the account's initial score
	OwnBank    float64 // what other accounts of the bank have passed on, without leaving the bank
	OtherBanks float64 // the rest: what came from other banks

	Income        float64 // in all periods
	OwnFunds      float64 // the part of it that did not come from others, from 0 to 1
	Unconfirmed   float64 // income that the paying banks do not list
	ForeignPayers int     // accounts at other banks that have paid the account
	MainBank      string  // of the account that has paid most; empty if nobody has paid
	MainShare     float64 // of that account in all income, from 0 to 1
	List          List

	// ForeignSources are the accounts at other banks that send it their scores: its ForeignPayers
	// and, with the neighbourhood method, its payees.
	ForeignSources int

	// All that it received, own funds included, and paid: with all banks, and of all kinds.
	In, Out fixed.Amount

	neighbourhood bool    // the method
	limited       bool    // by alert_share
	aloneRest     float64 // by which the score alone exceeds Self and OwnBank
}

// List is one of the two lists in which an analyst works.
type List string

// The lists. An account is new if its score has at least doubled. Otherwise it is known: it was
// already there to be seen before the propagation.
const (
	Known List = "known"
	New   List = "new"
)

// Rise is what the propagation has added to the score.
func (a Account) Rise() float64 { return a.Final - a.Initial }

// Alone is the score where those of all other banks are 0.
func (a Account) Alone() float64 { return a.Self + a.OwnBank + a.aloneRest }

// Priority is what the neighbourhood method ranks by; see [ledger.Priority].
func (a Account) Priority() float64 { return ledger.Priority(a.Initial, a.G) }

// table returns the accounts of a bank, sorted by rank, then id. Accounts with a withheld score
// come last.
func table(l *ledger.Ledger, scores []ledger.Score, run Run) []Account {
	l = l.Compact()
	self, inside, alone := run.baselines(l)
	in, payees := inboundOf(l, run.Periods), foreignPayees(l, run.Unconfirmed)
	payments := l.Itemized()
	list, aloneScores := make([]Account, len(scores)), make([]float64, len(scores))
	parallel.Each(len(scores), stride, func(i int) {
		s := scores[i]
		at, _ := l.Index(s.ID)
		s.Initial = round(s.Initial)
		s.Final = round(s.Final)
		s.G = round(s.G)
		a := &list[i]
		a.Score = s
		a.neighbourhood = l.Rules.Neighbourhood
		aloneScores[i] = alone[at].Final
		a.limited = run.AlertShare > 0
		a.In, a.Out = payments.In[at], payments.Out[at]
		a.split(round(self[at].Final), round(inside[at].Final))
		if run.hasBasis() || run.Noise > 0 {
			a.confine(round(self[at].Final), round(inside[at].Final))
			a.aloneRest = round(alone[at].Final) - a.Self - a.OwnBank
		}
		if edges := in.of(at); len(edges) > 0 {
			a.paid(l.Bank, incomeOf(l, run.Unconfirmed, edges))
		}
		a.ForeignSources = a.ForeignPayers + payees[at]
	})
	rank(list, scores, aloneScores)
	parallel.Sort(list, func(a, b Account) int {
		if a.Rank != b.Rank {
			return cmp.Compare(uint(a.Rank-1), uint(b.Rank-1)) // rank 0 comes last
		}
		return strings.Compare(a.ID, b.ID)
	})
	return list
}

// stride is the number of accounts or edges that a processor takes at a time.
const stride = 1 << 10

// baselines returns three scores for each of the ledger's accounts: without any other account,
// from the scores that never leave the bank, and alone. What leaves the bank and comes back is in
// the last only, and only with the neighbourhood method.
func (r Run) baselines(l *ledger.Ledger) (self, inside, alone []ledger.Score) {
	alone = r.alone(l, nil)
	if !l.Rules.Neighbourhood { // scores are linear, so a part is a run in which other payers are muted
		return r.alone(l, func(e ledger.Edge) bool { return e.Source != e.Destination }), alone, alone
	}
	for _, a := range l.Accounts {
		self = append(self, l.Rules.Score(a, 0))
	}
	return self, plain.Inside(l, nil).Run(plain.Options{})[0].Scores, alone
}

// rank fills in the ranks, and what follows from them.
func rank(list []Account, scores []ledger.Score, alone []float64) {
	joint, single := openRanking(scores), newRanking(alone)
	parallel.Each(len(list), stride, func(i int) {
		a := &list[i]
		a.RankAlone, _ = single.of(alone[i])
		if a.Withheld {
			return
		}
		var lower int
		a.Rank, lower = joint.of(a.Final)
		a.Percentile = 100 * float64(lower) / float64(len(joint))
		before := a.Initial
		if a.neighbourhood { // which lifts even a score of 0 a little
			before = max(before, a.Self)
		}
		a.List = Known
		if a.Rise() > 0 && a.Final >= 2*before {
			a.List = New
		}
	})
}

// split divides the score into its parts, given what has stayed in the account, and what its bank
// alone can explain. Encryption rounds, so that a rest of less than exactness is none.
// With alert_share it rounds more.
func (a *Account) split(self, alone float64) {
	a.Self = self
	a.OwnBank = round(alone - self)
	if a.Withheld {
		return
	}
	a.OtherBanks = round(a.Final - alone)
	if rest := math.Abs(a.OtherBanks); rest < exactness || a.limited && rest < min(alertExactness, a.Final/100) {
		if a.OwnBank > a.Self {
			a.OwnBank = round(a.Final - a.Self)
		} else {
			a.Self = round(a.Final - a.OwnBank)
		}
		a.OtherBanks = 0
	}
}

// confine corrects the parts where the score is not above what the own bank explains, as noise
// can cause: they are filled in order, so that none is negative. A local score has no foreign part.
func (a *Account) confine(self, inside float64) {
	if a.Withheld || !a.Local && a.Final >= inside+exactness {
		return
	}
	a.Self = min(self, a.Final)
	a.OtherBanks = 0
	if inside == self && !a.Local {
		a.Self = a.Final
	}
	a.OwnBank = round(a.Final - a.Self)
}

// paid fills in who has paid the account.
func (a *Account) paid(bank string, in *income) {
	a.Income = in.total
	a.OwnFunds = in.own / in.total
	a.Unconfirmed = in.unconfirmed
	for _, p := range in.payers {
		if p.Bank != bank && !p.unconfirmed {
			a.ForeignPayers++
		}
	}
	if len(in.payers) > 0 {
		a.MainBank, a.MainShare = in.payers[0].Bank, in.payers[0].amount/in.total
	}
}

// exactness is the difference up to which two scores are equal. The encrypted computation differs
// less from the plain one.
const exactness = 1e-9

// alertExactness is the same for a score that alert_share releases, which has fewer bits.
const alertExactness = 1e-5

// ranking ranks scores.
type ranking []float64 // ascending

func newRanking(scores []float64) ranking {
	r := make(ranking, len(scores))
	for i, x := range scores {
		r[i] = coarse(x)
	}
	parallel.Sort(r, cmp.Compare)
	return r
}

// openRanking ranks the scores that are not withheld, as scores.csv has them.
func openRanking(scores []ledger.Score) ranking {
	var open []float64
	for _, s := range scores {
		if !s.Withheld {
			open = append(open, s.Final)
		}
	}
	parallel.Each(len(open), stride, func(i int) { open[i] = round(open[i]) })
	return newRanking(open)
}

// of returns the rank of a score, from 1, and how many scores are lower.
func (r ranking) of(score float64) (rank, lower int) {
	x := coarse(score)
	lower, _ = slices.BinarySearch(r, x)
	higher, _ := slices.BinarySearch(r, math.Nextafter(x, math.Inf(1)))
	return len(r) - higher + 1, lower
}

func coarse(x float64) float64 { return math.Round(x / exactness) }

// round rounds to the decimals of scores.csv, so that the sums in the file are exact.
func round(x float64) float64 {
	x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'f', decimals, 64), 64) // which is a number
	if x == 0 {
		return 0 // and not -0
	}
	return x
}
