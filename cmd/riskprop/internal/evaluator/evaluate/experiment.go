package evaluate

import (
	"context"
	"maps"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
)

// variant is one combination of scenario, [View] and [Setting] to evaluate.
type variant struct {
	World string `json:"world,omitempty"`
	View  View   `json:"view"`
	Setting
}

// View specifies which information a bank uses to rank its accounts.
type View string

// The possible views. A bank working alone can treat income from other banks in two ways.
const (
	Initial     View = "initial score" // nothing is propagated
	AloneIgnore View = "alone, ignore" // income from other banks is ignored
	AloneIncome View = "alone, income" // income from other banks is included with a score of 0
	Joint       View = "joint"
)

// Setting holds the propagation parameters that a session's members agree on.
type Setting struct {
	Rules      string  `json:"rules"` // name of a rule set; see [rules]
	Delta      float64 `json:"delta"`
	Iterations int     `json:"iterations"`
	Periods    int     `json:"periods"`
	MinSources int     `json:"min_sources"` // the session's min_sources; see [ledger.Sources.Withheld]
}

// Names of the rule sets.
const (
	reference = "reference"
	ownFunds  = "own funds"
	noWages   = "own funds, no wages"
	noOutside = "own funds, outside ignored"
)

// rules returns the named rule set.
func rules(name string) ledger.Rules {
	r := ledger.Rules{OwnFunds: name != reference, Outside: name != noOutside, Reconcile: true}
	if name == noWages {
		r.LeaveOut = []string{"wages"}
	}
	return r
}

// experiment holds one payment network and the caches shared by the variants measured on it.
type experiment struct {
	*data
	network     *exampledata.Network        // nil for user-supplied data
	userPeriods int                         // period count of user-supplied data; overrides Setting.Periods
	periods     int                         // number of periods in the generated ledgers; 1 for user-supplied data
	ledgers     map[string][]*ledger.Ledger // cached ledgers, by rule set name
	joined      map[joinedKey][]*plain.Network
}

type joinedKey struct {
	rules string
	view  View
}

// setData switches the experiment to d and resets its caches.
func (e *experiment) setData(d *data, periods int) {
	e.data, e.periods = d, periods
	e.ledgers, e.joined = map[string][]*ledger.Ledger{ownFunds: d.Ledgers}, make(map[joinedKey][]*plain.Network)
}

// measureWorlds measures the variants on one network per scenario and seed. Results are ordered by
// scenario, then seed.
func (o Options) measureWorlds(ctx context.Context, u *ui.UI) ([]qualities, error) {
	worlds := exampledata.Worlds()
	return eachNetwork(ctx, u, "grid: network", len(worlds)*o.seeds(), func(i int) (qualities, error) {
		world := worlds[i/o.seeds()]
		n, err := world.Generate(o.size(i % o.seeds()))
		if err != nil {
			return nil, err
		}
		return (&experiment{network: n}).run(variants(world.Name))
	})
}

// measureGrid implements --grid for user-supplied data. The data keep their own periods, so
// variants with Periods > 1 are skipped.
func (r *report) measureGrid(d *data) error {
	e := &experiment{userPeriods: d.Periods()}
	e.setData(d, 1)
	result, err := e.run(slices.DeleteFunc(variants(baseWorld()), func(v variant) bool { return v.Periods > 1 }))
	for _, own := range d.labels {
		r.layers = r.layers || own.layers(maps.Keys(own)) > 0
	}
	r.networks = []qualities{result}
	r.summarizeGrid()
	return err
}

// qualities holds the quality of each variant measured on one network.
type qualities map[variant]Quality

func (e *experiment) run(variants []variant) (qualities, error) {
	result := make(qualities)
	for _, v := range variants {
		q, err := e.measure(v)
		if err != nil {
			return nil, err
		}
		result[v] = q
	}
	return result, nil
}

// measure returns the detection quality of v, averaged over the banks that have unreported
// launderers.
func (e *experiment) measure(v variant) (Quality, error) {
	if err := e.load(v); err != nil {
		return Quality{}, err
	}
	delta := slices.Repeat([]float64{v.Delta}, v.Iterations)
	if v.View == Initial {
		delta = nil
	}
	periods := max(v.Periods, e.userPeriods)
	var results []plain.Result
	for _, n := range e.join(v.Rules, v.View) {
		results = append(results, n.Propagate(delta, periods)...)
	}
	var all []Quality
	for i, result := range results {
		if e.labels[i].unreported() == 0 {
			continue
		}
		withheld := 0
		// Replace each withheld score with the score that the bank computes alone.
		if v.MinSources > 0 {
			alone := e.join(v.Rules, AloneIncome)[i].Propagate(delta, periods)[0].Scores
			sources := e.ledgers[v.Rules][i].MatchedSources(result.Matching, v.MinSources)
			for account, closed := range sources.Withheld(v.MinSources, periods, len(delta)) {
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

// load caches the ledgers that v needs, parsed with v.Rules. A generated network is first split
// into v.Periods periods.
func (e *experiment) load(v variant) (err error) {
	if v.Periods != e.periods {
		d, err := export(e.network, exampledata.Layout{Periods: v.Periods})
		if err != nil {
			return err
		}
		e.setData(d, v.Periods)
	}
	if e.ledgers[v.Rules] == nil {
		e.ledgers[v.Rules], err = e.read(rules(v.Rules))
	}
	return err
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
	if key.view == Joint {
		e.joined[key] = []*plain.Network{plain.Join(e.ledgers[name])}
		return e.joined[key]
	}
	for _, l := range e.ledgers[name] {
		var ignored []int
		for i, edge := range l.Edges {
			if view == AloneIgnore && l.Peer(edge) != l.Bank {
				ignored = append(ignored, i)
			}
		}
		e.joined[key] = append(e.joined[key], plain.Alone(l.Without(ignored), nil))
	}
	return e.joined[key]
}
