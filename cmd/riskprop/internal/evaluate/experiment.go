package evaluate

import (
	"slices"

	"riskprop/cmd/riskprop/internal/economy"
	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// Case is one way to rank the accounts of a world.
type Case struct {
	World string
	View  View
	Setting
}

// View says what a bank knows.
type View string

// Views. A bank alone can treat income from other banks in two ways.
const (
	Initial     View = "initial score" // nothing is propagated
	AloneIgnore View = "alone, ignore" // income from other banks does not count
	AloneIncome View = "alone, income" // it counts, with a score of 0
	Joint       View = "joint"
)

// Setting is what the members of a session agree on.
type Setting struct {
	Rules               string // a name in rules
	Delta               float64
	Iterations, Periods int
	MinSources          int // accounts with fewer foreign sources than this, but not 0, do not learn their scores
}

// The names of rules.
const (
	reference = "reference"
	ownFunds  = "own funds"
	noWages   = "own funds, no wages"
	noOutside = "own funds, outside ignored"
)

// rules returns the rules with a name.
func rules(name string) ledger.Rules {
	r := ledger.Rules{OwnFunds: name != reference, Outside: name != noOutside, Reconcile: true}
	if name == noWages {
		r.LeaveOut = []string{"wages"}
	}
	return r
}

// experiment is one network, as its banks see it.
type experiment struct {
	network *economy.Network // nil: a user's data, where cases of one period stand for all
	all     int              // periods of a user's data
	labels  []labels
	periods int // of the ledgers
	joined  map[joinedKey][]*plain.Network

	// With all that counts by any rules that leave out nothing, and by any that leave out wages.
	ledgers, wageless []*ledger.Ledger
}

type joinedKey struct {
	rules string
	view  View
}

// run measures some cases, each once.
func (e *experiment) run(cases []Case) (map[Case]Quality, error) {
	result := make(map[Case]Quality)
	for _, c := range cases {
		if _, done := result[c]; done {
			continue
		}
		q, err := e.measure(c)
		if err != nil {
			return nil, err
		}
		result[c] = q
	}
	return result, nil
}

// measure returns the quality of a case, as a mean over the banks.
func (e *experiment) measure(c Case) (Quality, error) {
	if c.Periods != e.periods {
		if err := e.divide(c.Periods); err != nil {
			return Quality{}, err
		}
	}
	delta := slices.Repeat([]float64{c.Delta}, c.Iterations)
	if c.View == Initial {
		delta = nil
	}
	periods := max(c.Periods, e.all)
	var results []plain.Result
	for _, n := range e.join(c.Rules, c.View) {
		results = append(results, n.Propagate(delta, periods)...)
	}
	var all []Quality
	for i, result := range results {
		if e.labels[i].sought() == 0 {
			continue
		}
		withheld := 0
		if c.MinSources > 0 {
			l := restrict(e.read(rules(c.Rules))[i], rules(c.Rules), Joint)
			withheld = withhold(result.Scores, e.join(c.Rules, AloneIncome)[i].Propagate(delta, periods)[0].Scores,
				l.MatchedSources(result.Matching, c.MinSources), c.MinSources)
		}
		q := qualityOf(rank(result.Scores), e.labels[i])
		q[Withheld] = float64(withheld) / float64(len(result.Scores))
		all = append(all, q)
	}
	return mean(all), nil
}

// withhold replaces the scores of accounts with too few payers at other banks by what the bank
// finds alone, and returns how many these are.
func withhold(scores, alone []ledger.Score, sources *ledger.Sources, least int) int {
	n := 0
	for i := range scores {
		if sources.Few(i, least) {
			scores[i].Final = alone[i].Final
			n++
		}
	}
	return n
}

// read returns the ledgers of all banks that were read for some rules.
func (e *experiment) read(r ledger.Rules) []*ledger.Ledger {
	if r.LeaveOut != nil {
		return e.wageless
	}
	return e.ledgers
}

// divide divides the four weeks into periods.
func (e *experiment) divide(periods int) error {
	folders, err := e.network.Folders(periods)
	if err != nil {
		return err
	}
	banks := exampledata.BankNames(len(folders))
	e.periods, e.ledgers, e.wageless, e.labels, e.joined = periods, nil, nil, nil, make(map[joinedKey][]*plain.Network)
	for _, f := range folders {
		accounts, transactions := ledger.File{Name: f.Bank + "/accounts.csv", Data: f.Accounts}, ledger.File{Name: f.Bank + "/transactions.csv", Data: f.Transactions}
		l, err := ledger.Read(rules(ownFunds), f.Bank, banks, accounts, transactions)
		if err != nil {
			return err
		}
		wageless, err := ledger.Read(rules(noWages), f.Bank, banks, accounts, transactions)
		if err != nil {
			return err
		}
		own, err := ledger.ParseLabels(ledger.File{Name: f.Bank + "/labels.csv", Data: f.Labels})
		if err != nil {
			return err
		}
		e.ledgers, e.wageless, e.labels = append(e.ledgers, l), append(e.wageless, wageless), append(e.labels, own)
	}
	return nil
}

// join returns the networks in which the scores are propagated: a joint one, or one for each bank.
func (e *experiment) join(name string, view View) []*plain.Network {
	key := joinedKey{name, view}
	if view == Initial {
		key.view = Joint
	}
	if e.joined[key] != nil {
		return e.joined[key]
	}
	var ledgers []*ledger.Ledger
	for _, l := range e.read(rules(name)) {
		ledgers = append(ledgers, restrict(l, rules(name), key.view))
	}
	if key.view == Joint {
		e.joined[key] = []*plain.Network{plain.Join(ledgers)}
		return e.joined[key]
	}
	for i := range ledgers {
		e.joined[key] = append(e.joined[key], plain.Join(ledgers[i:i+1]))
	}
	return e.joined[key]
}

// restrict returns the ledger that [ledger.Read] would return if less counted as income than in l.
// That is much quicker. The view says what becomes of income from other members.
func restrict(l *ledger.Ledger, r ledger.Rules, view View) *ledger.Ledger {
	own := *l
	own.Rules, own.Edges = r, make([]ledger.Edge, 0, len(l.Edges))
	for _, e := range l.Edges {
		if e.Source == e.Destination && !r.OwnFunds || e.FromOutside() && !r.Outside {
			continue
		}
		if view == AloneIgnore && l.Peer(e) != l.Bank {
			continue
		}
		if view == AloneIncome && e.Source.Bank != l.Bank { // as if it came from outside
			e.Source = ledger.Endpoint{}
		}
		own.Edges = append(own.Edges, e)
	}
	return &own
}
