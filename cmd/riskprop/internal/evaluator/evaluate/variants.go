package evaluate

import (
	"slices"

	"riskprop/exampledata"
)

// baseWorld returns the name of the scenario used for the tables that compare rules and settings.
func baseWorld() string { return exampledata.Worlds()[0].Name }

// These settings are compared in every scenario; see docs/evaluation.md.
var (
	// classic is the best setting for the "reference" rules.
	classic = setting(reference, 0.5, 1, 1)
	// suggested is the recommended setting.
	suggested = setting(ownFunds, 0.8, 3, 1)
	// wageless is like suggested, but uses the noWages rules.
	wageless = setting(noWages, 0.8, 3, 1)
)

func setting(rules string, delta float64, iterations, periods int) Setting {
	return Setting{Rules: rules, Delta: delta, Iterations: iterations, Periods: periods}
}

// compared returns the settings under which joint propagation is compared with each bank working
// alone.
func compared() []Setting {
	return []Setting{
		classic, setting(reference, 0.5, 3, 1), setting(ownFunds, 0.5, 3, 1), suggested, wageless,
		setting(noOutside, 0.8, 3, 1),
	}
}

// grid lists the values to try for each parameter. Every combination is evaluated.
var grid = struct {
	rules      []string
	periods    []int
	deltas     []float64
	iterations []int
}{[]string{reference, ownFunds}, []int{1, 2, 4}, []float64{0.3, 0.5, 0.8}, []int{1, 2, 3, 5}}

// minSources lists the min_sources values to compare.
var minSources = []int{0, 2, 3, 5}

// initial returns the variant that ranks by initial score, without propagation.
func initial(world string) variant {
	return variant{world, Initial, Setting{Rules: reference, Periods: 1}}
}

// variants returns the distinct variants to measure in world, sorted by number of periods.
func variants(world string) []variant {
	list := []variant{initial(world)}
	add := func(s Setting, views ...View) {
		for _, view := range views {
			if v := (variant{world, view, s}); !slices.Contains(list, v) {
				list = append(list, v)
			}
		}
	}
	if world != baseWorld() {
		add(suggested, AloneIgnore, AloneIncome)
		add(classic, Joint)
		add(suggested, Joint)
		add(wageless, Joint)
		return list
	}
	for _, s := range compared() {
		add(s, AloneIgnore, AloneIncome, Joint)
	}
	for _, least := range minSources {
		s := suggested
		s.MinSources = least
		add(s, Joint)
	}
	for _, periods := range grid.periods {
		for _, name := range grid.rules {
			for _, delta := range grid.deltas {
				for _, iterations := range grid.iterations {
					add(setting(name, delta, iterations, periods), Joint)
				}
			}
		}
	}
	return list
}
