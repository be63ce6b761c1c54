package convert

import (
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/month/alarm"
)

// reconcile computes the totals of bank. If previous names a folder, it compares the result with
// last month's totals there.
//
// If invited is set, the members' bank codes come from an invitation. In that case a bank without a
// code has left the consortium, so a change in its share of the payments raises no alarm.
func (n *network) reconcile(bank uint32, previous string, invited bool) (*store.Totals, error) {
	if previous == "" {
		return n.measure(bank, newIndex()), nil
	}
	name := n.banks.names[bank]
	if _, err := os.Stat(filepath.Join(previous, name)); err == nil || filepath.Base(previous) != name {
		previous = filepath.Join(previous, name)
	}
	before, known, err := readPrevious(previous)
	if err != nil {
		return nil, fmt.Errorf("--previous: %w; pass the folder that prepare wrote last month, "+
			"or prepare that month again; nothing was written", err)
	}
	r := n.measure(bank, known)
	maps.DeleteFunc(before.Figures, func(name string, _ store.Figure) bool {
		member, isShare := strings.CutPrefix(name, bankShare)
		return invited && isShare && !n.banks.directory.isMember(member)
	})
	compare(r, before)
	return r, nil
}

// readPrevious reads the record and the account ids in a bank's folder.
func readPrevious(dir string) (*store.Totals, *index, error) {
	r, err := store.DecodeTotals(dir)
	if err != nil {
		return nil, nil, err
	}
	if r.Version != 1 || len(r.Daily) == 0 || len(r.Figures) == 0 {
		return nil, nil, fmt.Errorf("%s is damaged", filepath.Join(dir, store.TotalsFile))
	}
	t, err := tables.Open(filepath.Join(dir, store.AccountsFile), tables.Options{})
	if err != nil {
		return nil, nil, err
	}
	defer t.Close()
	known, id := newIndex(), tabular.Column(t.Header, "id")
	if id < 0 {
		return nil, nil, fmt.Errorf("%s has no column id", t.Name)
	}
	for err := t.Next(); err != io.EOF; err = t.Next() {
		if err != nil {
			return nil, nil, err
		}
		known.add(key{id: ledger.NormalizeID(t.Row[id])}, 1)
	}
	return &r, known, nil
}

// Factors by which a figure may change between months without raising an alarm.
const (
	volumeFactor = 1.3 // applies to rows per day, and to the share of accounts also seen last month
	shareFactor  = 2   // applies to amounts per row, and to the shares of cash and of each bank
)

// differ reports whether a and b differ by more than factor. To allow for chance, it first reduces
// the larger value by three standard errors.
func differ(a, b store.Figure, factor float64) bool {
	if a.Value < b.Value {
		a, b = b, a
	}
	return a.Value*(1-3/math.Sqrt(max(1, a.Weight))) > factor*b.Value
}

func raise(r *store.Totals, name string, was, is float64, what, cause string) {
	change := alarm.Alarm{Kind: alarm.Change, Figure: what, Before: formatFigure(was), Now: formatFigure(is)}
	change.Cause = cause
	r.Alarms = append(r.Alarms, store.Alarm{Figure: name, Previous: was, Now: is, Value: change})
}

// compare sets r.Alarms by comparing r with last month's record.
func compare(r, before *store.Totals) {
	r.Alarms = []store.Alarm{}
	check := func(name string, factor float64, what, cause string) {
		if was, is := before.Figures[name], r.Figures[name]; differ(was, is, factor) {
			raise(r, name, was.Value, is.Value, what, cause)
		}
	}
	if rows := floats.Sum(r.Daily); maps.Equal(r.Money, before.Money) && slices.Equal(r.Daily, before.Daily) {
		raise(r, "unchanged", rows, rows, "rows kept, with the very same money",
			"this is last month's export and mapping")
	}
	if !isTrend(before.Daily, r.Daily) {
		check(rowsPerDay, volumeFactor, "rows kept a day", causeOfRows(r, before))
		// Tolerate some empty days: month lengths differ by up to three days, holidays can last
		// two, and small exports have empty days by chance.
		days := float64(max(len(r.Daily), len(before.Daily)-3))
		was, is := covered(before), covered(r)
		if days-is > 1.5*(float64(len(before.Daily))-was)+2+days*days/max(days, floats.Sum(before.Daily)) {
			cause := "the export lacks a file, sheet or partition, or is of another month, or day and month are swapped"
			// Mention the month lengths only if the number of days covered has not fallen.
			// Otherwise keep the text unchanged, because a user must accept an alarm again if its
			// text changes.
			if is >= was {
				cause += fmt.Sprintf(" (this month has %d days, and last month had %d)", len(r.Daily), len(before.Daily))
			}
			raise(r, "days", was, is, "days covered", cause)
		}
	}
	const amounts = "amounts are in another unit or currency, debits and credits are mixed up, or a payday is missing"
	check(moneyIn, shareFactor, "money in for each row kept", amounts)
	check(moneyOut, shareFactor, "money out for each row kept", amounts)
	check(cashShare, shareFactor, "share of cash deposits",
		"a kind has changed or is missing under cash.in, or payer and payee are swapped")
	for _, name := range slices.Sorted(maps.Keys(before.Figures)) {
		if member, ok := strings.CutPrefix(name, bankShare); ok {
			check(name, shareFactor, "share of rows with "+human.Printable(member),
				"one of its codes has changed or is missing under banks, or the export lacks these payments")
		}
	}
	compareSources(r, before)
	was, is := before.Figures[recurring], r.Figures[knownShare]
	if is.Value < was.Value && differ(was, is, volumeFactor) {
		raise(r, knownShare, was.Value, is.Value, "share of known accounts",
			"ids are written in another way: without their zeros, or with a fraction, an exponent or a prefix")
	}
}

// formatFigure formats x with three significant digits, or as an integer if it is at least 100.
func formatFigure(x float64) string {
	if x >= 100 {
		return fmt.Sprintf("%.0f", x)
	}
	return fmt.Sprintf("%.3g", x)
}

// covered counts the days that have more than a tenth of the mean number of rows.
func covered(r *store.Totals) float64 {
	least := r.Figures[rowsPerDay].Value / 10
	return float64(floats.Count(func(rows float64) bool { return rows > least }, r.Daily))
}

// isTrend reports whether the daily row counts changed gradually between two months. A sudden jump
// suggests a faulty export. In a jump, two adjacent weeks differ about as much as the two months
// do.
func isTrend(before, now []float64) bool {
	const week = 7
	change := stat.Mean(now, nil) - stat.Mean(before, nil)
	days := slices.Concat(before, now)
	if change == 0 || min(len(before), len(now)) < 4*week {
		return false
	}
	for i := week; i+week <= len(days); i++ {
		if step := stat.Mean(days[i:i+week], nil) - stat.Mean(days[i-week:i], nil); step/change > 0.6 {
			return false
		}
	}
	return true
}

// causeOfRows returns the likely cause of a change in the number of kept rows. It looks at which
// other outcome's row count changed most.
func causeOfRows(r, before *store.Totals) (cause string) {
	largest := -1.0
	for outcome, text := range []string{
		outcomeRead:     "a file, sheet or partition is missing, or is there twice",
		outcomeNetted:   "signs or reversals are written in another way",
		outcomeFiltered: "a value under only or skip has changed",
		outcomeOutside:  "time.start and time.end are not those of the export, or dates are misread",
		outcomeUnused:   "accounts or amounts are empty, or their placeholders have changed",
		outcomeRepeated: "an extract is there twice in place of another, or transactions.id has changed",
	} {
		change := math.Abs(float64(r.Rows[outcomeNames[outcome]] - before.Rows[outcomeNames[outcome]]))
		if outcome != outcomeKept && change > largest {
			cause, largest = text, change
		}
	}
	return cause
}
