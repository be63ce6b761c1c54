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

// Account holds the score, rank and payment statistics of one account after a propagation.
type Account struct {
	ledger.Score
	Rank       int     // 1 for the highest score; ties share a rank; 0 if the score is withheld
	RankAlone  int     // rank from this bank's data alone, with other banks' scores set to 0
	Percentile float64 // percentage of the bank's scores that are lower

	// Components of the score, which add up to Final.
	Self       float64 // retained from the account's initial score
	OwnBank    float64 // received from other accounts along paths within this bank
	OtherBanks float64 // remainder, attributed to other banks

	Income        float64 // total income over all periods
	OwnFunds      float64 // fraction of Income that has no payer, from 0 to 1
	Unconfirmed   float64 // income that the paying banks do not list
	ForeignPayers int     // number of payers at other banks, excluding unconfirmed ones
	MainBank      string  // bank of the largest payer; empty if there are no payers
	MainShare     float64 // largest payer's fraction of Income, from 0 to 1
	List          List

	// ForeignSources counts the accounts at other banks that contribute to this score: the
	// ForeignPayers and, with the neighbourhood method, the payees.
	ForeignSources int

	// Totals received (including own funds) and paid, across all banks and payment kinds.
	In, Out fixed.Amount

	number        uint32  // index in the ledger
	neighbourhood bool    // whether the run used the neighbourhood method
	limited       bool    // whether the run used alert_share
	aloneRest     float64 // part of [Account.Alone] not covered by Self and OwnBank
}

// List identifies one of an analyst's two work lists.
type List string

// An account is New if propagation at least doubled its score. With the neighbourhood method, the
// score must also be at least twice [Account.Self]. Otherwise the account is Known: its risk was
// already visible.
const (
	Known List = "known"
	New   List = "new"
)

// Rise returns the change in score caused by the propagation.
func (a Account) Rise() float64 { return a.Final - a.Initial }

// Alone returns the account's score with all other banks' scores set to 0.
func (a Account) Alone() float64 { return a.Self + a.OwnBank + a.aloneRest }

// Priority returns the ranking key of the neighbourhood method; see [ledger.Priority].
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
				a.clampParts(self, inside)
				a.aloneRest = round(aloneScores[i]) - a.Self - a.OwnBank
			}
			in = n.income(at, n.edges.Of(a.number), in.payers)
			if in.total > 0 {
				a.setIncome(n, in)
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

// stride is the number of accounts or edges per batch in parallel loops.
const stride = 1 << 10

// place holds a score's rank and the position of its account in the ledger and in the result table.
type place struct {
	account, row int // indexes into the ledger's accounts and the result table
	rank, lower  int // 1-based rank and number of lower scores; both 0 if the score is withheld
}

// placesOf returns the place of each score and the number of ranked scores.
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
	taken := make([]int, len(joint)+1) // number of rows assigned to each rank; the last entry counts withheld scores
	for _, i := range byID {
		first := cmp.Or(places[i].rank, len(joint)+1) - 1
		places[i].row = first + taken[first]
		taken[first]++
	}
	return places, len(joint)
}

// indexOf is like [ledger.Ledger.Index] but checks l.Accounts[hint] before searching.
func indexOf(l *ledger.Ledger, id string, hint int) (int, bool) {
	if hint < len(l.Accounts) && l.Accounts[hint].ID == id {
		return hint, true
	}
	return l.Index(id)
}

// list classifies a as New or Known. Its score must not be withheld.
func (a *Account) list() List {
	before := a.Initial
	if a.neighbourhood { // this method raises even an isolated account's score of 0, so discount that rise
		before = max(before, a.Self)
	}
	if a.Rise() > 0 && a.Final >= 2*before {
		return New
	}
	return Known
}

// split divides a.Final into Self, OwnBank and OtherBanks. The self and alone arguments are the
// contributions of the account and of the whole bank. A remainder below exactness is treated as
// rounding error from the encrypted computation, and is not attributed to other banks. With
// alert_share, this tolerance can reach alertExactness.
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

// clampParts keeps the components of a score from being negative. It applies if the score is local,
// or if it does not exceed this bank's contribution (inside), as can happen with noise. It sets
// OtherBanks to 0 and assigns the score first to Self and then to OwnBank.
func (a *Account) clampParts(self, inside float64) {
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

// setIncome fills in a's income and payer statistics.
func (a *Account) setIncome(n *network, in income) {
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

// exactness is the tolerance for comparing scores. It allows for the rounding error of the
// encrypted computation, except under alert_share; see alertExactness.
const exactness = 1e-9

// alertExactness is the tolerance for scores released under alert_share, which are less precise.
const alertExactness = 1e-5

// ranking is a sorted list of quantized scores, used to look up ranks.
type ranking []float64 // in ascending order

func newRanking(scores []float64) ranking {
	r := make(ranking, len(scores))
	for i, x := range scores {
		r[i] = quantize(x)
	}
	parallel.Sort(r, cmp.Compare)
	return r
}

// openRanking ranks the scores that are not withheld, rounded as in scores.csv.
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

// of returns the 1-based rank of score and the number of lower scores.
func (r ranking) of(score float64) (rank, lower int) {
	x := quantize(score)
	lower, _ = slices.BinarySearch(r, x)
	rest := r[lower:]
	if len(rest) > 1 && rest[1] > x { // there is no tie, so shorten the second search
		rest = rest[:1]
	}
	equal, _ := slices.BinarySearch(rest, math.Nextafter(x, math.Inf(1)))
	return len(r) - lower - equal + 1, lower
}

func quantize(x float64) float64 { return math.Round(x / exactness) }

// round rounds x to the precision of scores.csv, so that a score's components add up exactly in the
// file.
func round(x float64) float64 {
	// Fast path: for |x| < 4, the error in x*scale is below 0.001, which matters only near a
	// rounding tie.
	const scale = 1e12
	if units := math.RoundToEven(x * scale); math.Abs(x) < 4 && math.Abs(x*scale-units) < 0.499 {
		x = units / scale
	} else {
		x, _ = strconv.ParseFloat(number(x, decimals), 64) // a formatted float always parses
	}
	if x == 0 {
		return 0 // normalize -0
	}
	return x
}
