package analysis

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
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

	number        uint32  // its index in the ledger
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
func table(n *network, scores []ledger.Score, run Run) []Account {
	places, ranked := placesOf(n.Ledger, scores)
	final := func(values []float64, at int) float64 {
		return n.Rules.Score(n.Accounts[at], n.hubs.Damp(at, values[at])).Final
	}
	aloneScores := make([]float64, len(scores))
	parallel.Each(len(scores), stride, func(i int) { aloneScores[i] = final(n.baselines.Alone, places[i].account) })
	single, payments := newRanking(aloneScores), n.Itemized()
	list := make([]Account, len(scores))
	parallel.Ranges(len(scores), stride, func(from, to int) {
		var in income
		for i := from; i < to; i++ {
			a, at := &list[places[i].row], places[i].account
			*a = Account{Score: scores[i], Rank: places[i].rank, In: payments.In[at], Out: payments.Out[at],
				number: uint32(at), neighbourhood: n.Rules.Neighbourhood, limited: run.AlertShare > 0}
			a.Initial = round(a.Initial)
			a.Final = round(a.Final)
			a.G = round(a.G)
			self, inside := round(final(n.baselines.Self, at)), round(final(n.baselines.Inside, at))
			a.split(self, inside)
			if run.hasBasis() || run.Noise > 0 {
				a.confine(self, inside)
				a.aloneRest = round(aloneScores[i]) - a.Self - a.OwnBank
			}
			in = n.income(at, n.edges.Of(a.number), in.payers)
			if in.total > 0 {
				a.paid(n, in)
			}
			a.ForeignSources = a.ForeignPayers + n.foreignPayees(at, in.payers)
			a.RankAlone, _ = single.of(aloneScores[i])
			if !a.Withheld {
				a.Percentile = 100 * float64(places[i].lower) / float64(ranked)
				a.List = a.list()
			}
		}
	})
	return list
}

// stride is the number of accounts or edges that a processor takes at a time.
const stride = 1 << 10

// place says where a score belongs.
type place struct {
	account, row int // in the ledger, and in the table
	rank, lower  int // see [ranking.of]; 0 if the score is withheld
}

// placesOf returns the places of scores, and how many have a rank.
func placesOf(l *ledger.Ledger, scores []ledger.Score) (places []place, ranked int) {
	joint := openRanking(scores)
	places = make([]place, len(scores))
	byID := make([]int, len(scores))
	parallel.Each(len(scores), stride, func(i int) {
		p := &places[i]
		p.account, _ = indexOf(l, scores[i].ID, i)
		if !scores[i].Withheld {
			p.rank, p.lower = joint.of(round(scores[i].Final))
		}
		byID[i] = i
	})
	slices.SortFunc(byID, func(a, b int) int { return places[a].account - places[b].account })
	taken := make([]int, len(joint)+1) // by the first row of a rank; withheld scores come last
	for _, i := range byID {
		first := cmp.Or(places[i].rank, len(joint)+1) - 1
		places[i].row = first + taken[first]
		taken[first]++
	}
	return places, len(joint)
}

// indexOf is [ledger.Ledger.Index], without a search if the account is at the likely index.
func indexOf(l *ledger.Ledger, id string, likely int) (int, bool) {
	if likely < len(l.Accounts) && l.Accounts[likely].ID == id {
		return likely, true
	}
	return l.Index(id)
}

// list returns that of an account whose score is not withheld.
func (a *Account) list() List {
	before := a.Initial
	if a.neighbourhood { // which lifts even a score of 0 a little
		before = max(before, a.Self)
	}
	if a.Rise() > 0 && a.Final >= 2*before {
		return New
	}
	return Known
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
	if rest := math.Abs(a.OtherBanks); rest < exactness || (a.limited && rest < min(alertExactness, a.Final/100)) {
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
	if a.Withheld || (!a.Local && a.Final >= inside+exactness) {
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
func (a *Account) paid(n *network, in income) {
	a.Income = in.total
	a.OwnFunds = in.own / in.total
	a.Unconfirmed = in.unconfirmed
	for _, p := range in.payers {
		if p.number > len(n.Accounts) && !p.unconfirmed {
			a.ForeignPayers++
		}
	}
	if len(in.payers) > 0 {
		main := slices.MinFunc(in.payers, n.largestFirst)
		a.MainBank, a.MainShare = n.Entry(main.edge).Source.Bank, main.amount/in.total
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
	open := make([]float64, 0, len(scores))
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
	rest := r[lower:]
	if len(rest) > 1 && rest[1] > x { // no tie
		rest = rest[:1]
	}
	equal, _ := slices.BinarySearch(rest, math.Nextafter(x, math.Inf(1)))
	return len(r) - lower - equal + 1, lower
}

func coarse(x float64) float64 { return math.Round(x / exactness) }

// round rounds to the decimals of scores.csv, so that the sums in the file are exact.
func round(x float64) float64 {
	// Below 4, the product is off by less than 0.001, which matters only near a tie.
	const scale = 1e12
	if units := math.RoundToEven(x * scale); math.Abs(x) < 4 && math.Abs(x*scale-units) < 0.499 {
		x = units / scale
	} else {
		x, _ = strconv.ParseFloat(number(x, decimals), 64) // which is a number
	}
	if x == 0 {
		return 0 // and not -0
	}
	return x
}
