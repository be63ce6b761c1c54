package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
)

// The levels of a figure, beside the typical one.
const (
	high   = "high"
	low    = "low"
	either = ""
)

// factKind is a kind of sentence about one of the [figures].
type factKind struct {
	behaviour string
	topic     string // of which an account gets at most one fact
	level     string // at which the figure is worth a sentence
	unit      string // a noun, "%", or empty for an amount
	text      string // FIGURE and INCOME are filled in
}

// factKinds has the kinds that tell an investigator most first.
var factKinds = []factKind{
	{"quick", "passage", high, "%", "passed on FIGURE of INCOME within two days"},
	{"passed", "passage", high, "%", "passed on FIGURE of INCOME within seven days"},
	{"quick_period", "passage", high, "%", "passed on FIGURE of INCOME within the same period"},
	{"own_funds", "funds", high, "", "put in FIGURE of own funds, such as cash"},
	{"cash", "cash", high, "", "withdrew FIGURE in cash"},
	{"in_one_off", "payers", either, "one-off payer", "had FIGURE"},
	{"out_one_off", "payees", either, "one-off payee", "had FIGURE"},
	{"in_counterparties", "payers", either, "account", "was paid by FIGURE"},
	{"out_counterparties", "payees", either, "account", "paid FIGURE"},
	{"in_sum", "amounts", either, "", "received FIGURE in all"},
	{"out_sum", "amounts", either, "", "paid FIGURE in all"},
	{"in_amount_max", "amounts", high, "", "received a payment as large as FIGURE"},
	{"out_amount_max", "amounts", high, "", "made a payment as large as FIGURE"},
	{"in_most_repeats", "payers", high, "payment", "received FIGURE from one payer"},
	{"out_most_repeats", "payees", high, "payment", "made FIGURE to one payee"},
	{"in_payments", "payers", either, "payment", "received FIGURE"},
	{"out_payments", "payees", either, "payment", "made FIGURE"},
	{"imbalance", "balance", high, "%", "paid out FIGURE of what came in"},
	{"mutual", "mutual", high, "account", "both paid and was paid by FIGURE"},
	{"in_reach", "reach", high, "", "received FIGURE from accounts that deal with no other customer"},
	{"out_reach", "reach", high, "", "paid FIGURE to accounts that deal with no other customer"},
	{"in_time", "time", low, "day", "received all its payments within FIGURE"},
	{"out_time", "time", low, "day", "made all its payments within FIGURE"},
	{"in_amount_min", "small", low, "", "received a payment as small as FIGURE"},
	{"out_amount_min", "small", low, "", "made a payment as small as FIGURE"},
	{"in_mass_payments", "mass", either, "payment", "received FIGURE from widely used or unnamed accounts"},
	{"out_mass_payments", "mass", either, "payment", "made FIGURE to widely used or unnamed accounts"},
	{"in_mass_sum", "mass", either, "", "received FIGURE from widely used or unnamed accounts"},
	{"out_mass_sum", "mass", either, "", "paid FIGURE to widely used or unnamed accounts"},
}

// fact is a figure of an account that differs from the typical one.
type fact struct {
	factKind        // with the text filled in
	found    string // the level of the figure
	unusual  bool   // the figure is rare, and not merely a low count or sum
}

const (
	differs = 1.25 // the least factor between a fact's figure and the typical one
	rare    = 0.1  // the largest share of accounts that go as far as an unusual fact
)

// facts returns those of an own account, in the order of [factKinds].
func (r *Result) facts(account uint32) (list []fact) {
	f := r.book().figures(account)
	for _, k := range factKinds {
		value, all := f[k.behaviour], r.distributions()[k.behaviour]
		if all == nil || value == 0 && k.level == low {
			continue
		}
		typical := all[(len(all)-1)/2]
		level := low
		beyond, _ := slices.BinarySearch(all, math.Nextafter(value, math.Inf(1))) // accounts that go as far
		if value > typical {
			below, _ := slices.BinarySearch(all, value)
			level, beyond = high, len(all)-below
		}
		figure, _ := k.format(value)
		same, usual := k.format(typical)
		if level != cmp.Or(k.level, level) || figure == same || max(value, typical) < differs*min(value, typical) {
			continue
		}
		least := map[string]float64{"%": 0.25, "": significant * max(f["in_sum"], f["out_sum"])}[k.unit]
		if level == high && value < least { // it would be true, and beside the point
			continue
		}
		scarce := level == low && k.level == either
		if scarce && value > 0 {
			figure = "only " + figure
		}
		k.text = strings.NewReplacer("FIGURE", figure, "INCOME", roughly(f["in_sum"])).Replace(k.text)
		k.text += " (typical here: " + usual + ")."
		list = append(list, fact{k, level, !scarce && float64(beyond) <= rare*float64(len(all))})
	}
	return list
}

// format returns a figure with and without its noun.
func (k factKind) format(x float64) (long, short string) {
	switch k.unit {
	case "":
		return roughly(x), roughly(x)
	case "%":
		return percent(x), percent(x)
	}
	return counted(int(x), k.unit), roughly(x)
}

// cause is a behaviour at a level, for which a model has raised a score.
type cause struct{ behaviour, level string }

// shows reports whether the fact is what the model has reacted to. For three topics the figure does
// not rise with the model's feature, so the levels cannot be compared.
func (f fact) shows(c cause) bool {
	agrees := f.found == c.level || slices.Contains([]string{"balance", "reach", "time"}, f.topic)
	return agrees && strings.TrimSuffix(f.behaviour, "_period") == c.behaviour
}

// readCauses returns the causes of the initial scores by id, the strongest first, as far as
// reasons.csv has them. Lines about another score than the run's are passed over.
func (r *Result) readCauses() (map[string][]cause, error) {
	if r.Folder == "" {
		return nil, nil
	}
	path, causes := filepath.Join(r.Folder, config.ReasonsFile), make(map[string][]cause)
	err := eachRow(path, []string{"id", "score", "behaviour", "level"}, 4, func(cells []string) error {
		score, err := tabular.ParseScore(cells[1])
		if err != nil {
			return err
		}
		if at, found := r.ledger.Index(cells[0]); found && math.Abs(r.ledger.Accounts[at].Score-score) < 1e-6 {
			causes[cells[0]] = append(causes[cells[0]], cause{cells[2], cells[3]})
		}
		return nil
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w; until it is restored or removed, the reasons do not follow the model", err)
	}
	return causes, nil
}
