package evaluate

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/plain"
)

// Case is one way to rank the accounts of a world.
type Case struct {
	World string `json:"world,omitempty"`
	View  View   `json:"view"`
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
	Rules      string  `json:"rules"` // a name in rules
	Delta      float64 `json:"delta"`
	Iterations int     `json:"iterations"`
	Periods    int     `json:"periods"`
	MinSources int     `json:"min_sources"` // see [ledger.Sources.Withheld]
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
	network *exampledata.Network // nil: a user's data, where cases of one period stand for all
	all     int                  // periods of a user's data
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
		if c.MinSources > 0 { // a withheld score is replaced by what the bank finds alone
			alone := e.join(c.Rules, AloneIncome)[i].Propagate(delta, periods)[0].Scores
			sources := restrict(e.read(rules(c.Rules))[i], rules(c.Rules), Joint).MatchedSources(result.Matching, c.MinSources)
			for account, closed := range sources.Withheld(c.MinSources, periods, len(delta)) {
				if closed {
					result.Scores[account] = alone[account]
					withheld++
				}
			}
		}
		q := qualityOf(result.Scores, e.labels[i])
		q[Withheld] = float64(withheld) / float64(len(result.Scores))
		all = append(all, q)
	}
	return mean(all), nil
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
	data, err := e.network.Folders(periods)
	if err != nil {
		return err
	}
	e.periods, e.labels = periods, make([]labels, len(data))
	slices.SortFunc(data, func(a, b exampledata.Folder) int { return strings.Compare(a.Bank, b.Bank) }) // as the ledgers are
	for i, f := range data {
		if e.labels[i], err = ledger.ParseLabels(ledger.File{Data: f.Labels}); err != nil {
			return err
		}
	}
	_, err = e.load(func(r ledger.Rules) (*folders.Input, error) { return folders.New("generated data", "", data, r) })
	return err
}

// load reads the ledgers of all banks, with wages and without. It returns the former.
func (e *experiment) load(read func(ledger.Rules) (*folders.Input, error)) (*folders.Input, error) {
	in, err := read(rules(ownFunds))
	if err != nil {
		return nil, err
	}
	wageless, err := read(rules(noWages))
	if err != nil {
		return nil, err
	}
	e.ledgers, e.wageless, e.joined = in.Ledgers, wageless.Ledgers, make(map[joinedKey][]*plain.Network)
	return in, nil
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
	for _, l := range ledgers {
		e.joined[key] = append(e.joined[key], plain.Alone(l, nil))
	}
	return e.joined[key]
}

// restrict returns the ledger that [ledger.Read] would return if less counted as income than in l.
// That is much quicker. With AloneIgnore, payments with other members are dropped.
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
		own.Edges = append(own.Edges, e)
	}
	return &own
}
