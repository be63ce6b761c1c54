package convert

import (
	"encoding/json"
	"maps"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// sourceTotal sums the rows read from one source, across all its layouts.
type sourceTotal struct {
	total
	files    int
	inPeriod flow // rows in the date range, after filtering and deduplication but before netting
}

// startFile counts a new file and attributes subsequent rows to the named source.
func (t *totals) startFile(name string) {
	if t.sources == nil {
		t.sources = make(map[string]*sourceTotal)
	}
	if t.sources[name] == nil {
		t.sources[name] = new(sourceTotal)
	}
	t.source = t.sources[name]
	t.source.files++
}

func (t *totals) bySource(days int) map[string]store.SourceTotals {
	records := make(map[string]store.SourceTotals)
	for name, s := range t.sources {
		f := s.inPeriod
		records[name] = store.SourceTotals{
			Files: s.files, Rows: s.rows, Money: json.Number(s.amount().FloatString(4)),
			RowsPerDay:  store.Figure{Value: f.rows / float64(days), Weight: f.rows},
			MoneyPerRow: store.Figure{Value: f.money / max(1, f.rows), Weight: f.weight()},
		}
	}
	return records
}

// sourceFactor is the factor by which a source's rows per day may change without an alarm.
const sourceFactor = 1.5

// compareSources raises an alarm for each source that has vanished or changed sharply. A vanished
// source is treated as renamed if a new one has similar row counts and amounts.
func compareSources(r, before *store.Totals) {
	if len(before.Sources) == 1 && len(r.Sources) <= 1 { // with one source, comparing the overall totals is enough
		return
	}
	added := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Sources)),
		func(name string) bool { return before.Sources[name].Files > 0 })
	near := func(a, b store.Figure) bool { return max(a.Value, b.Value) <= shareFactor*min(a.Value, b.Value) }
	for _, name := range slices.Sorted(maps.Keys(before.Sources)) {
		was, is := before.Sources[name], r.Sources[name]
		renamed := slices.IndexFunc(added, func(name string) bool {
			return near(was.RowsPerDay, r.Sources[name].RowsPerDay) &&
				near(was.MoneyPerRow, r.Sources[name].MoneyPerRow)
		})
		if is.Files == 0 && renamed >= 0 {
			is = r.Sources[added[renamed]]
			added = slices.Delete(added, renamed, renamed+1)
		}
		of := " of the source " + ledger.Quote(name)
		switch a, b := was.RowsPerDay, is.RowsPerDay; {
		case a.Value == 0:
		case b.Value == 0, differ(a, b, sourceFactor):
			raise(r, "source_rows:"+name, a.Value, b.Value, "rows a day"+of, "one of its files is missing, cut off, "+
				"there twice or of another month, or is read by another source, or a filtered value has changed")
		case differ(was.MoneyPerRow, is.MoneyPerRow, shareFactor):
			raise(r, "source_money:"+name, was.MoneyPerRow.Value, is.MoneyPerRow.Value, "money for each row"+of,
				"its amounts are in another unit or currency")
		}
	}
}

// sourceList returns each source's totals, sorted by name, including declared sources without
// files.
func (t *totals) sourceList(declared []config.Source) (list []Source) {
	all := make(map[string]*sourceTotal)
	for _, s := range declared {
		all[s.Name] = new(sourceTotal)
	}
	maps.Copy(all, t.sources)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s := all[name]
		list = append(list, Source{Total{name, s.rows, s.amount()}, s.files, s.inPeriod.rows > 0})
	}
	return list
}
