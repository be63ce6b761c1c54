package prepare

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

// sourceTotal is what was read in all layouts of a source.
type sourceTotal struct {
	total
	files    int
	inPeriod flow // the rows that pass the filters, before netting
}

// sourceRecord is the part of a record about one source.
type sourceRecord struct {
	Files       int         `json:"files"`
	Rows        int         `json:"rows"`
	Money       json.Number `json:"money"`
	RowsPerDay  figure      `json:"rows_per_day"`
	MoneyPerRow figure      `json:"money_per_row"`
}

// startFile assigns the following rows to a source.
func (t *totals) startFile(source string) {
	if t.sources == nil {
		t.sources = make(map[string]*sourceTotal)
	}
	if t.sources[source] == nil {
		t.sources[source] = new(sourceTotal)
	}
	t.source = t.sources[source]
	t.source.files++
}

func (t *totals) bySource(days int) map[string]sourceRecord {
	records := make(map[string]sourceRecord)
	for name, s := range t.sources {
		f := s.inPeriod
		records[name] = sourceRecord{
			Files: s.files, Rows: s.rows, Money: json.Number(s.amount().FloatString(4)),
			RowsPerDay:  figure{f.rows / float64(days), f.rows},
			MoneyPerRow: figure{f.money / max(1, f.rows), f.weight()},
		}
	}
	return records
}

// reportSources shows what each source has delivered.
func (n reporter) reportSources() {
	if n.described.Sources == nil {
		return
	}
	all := make(map[string]*sourceTotal)
	for _, s := range n.described.Sources {
		all[s.Name] = new(sourceTotal)
	}
	maps.Copy(all, n.totals.sources)
	table := new(human.Table)
	table.Add("source", "files", "rows", "money")
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s := all[name]
		table.Add(human.Printable(name), strconv.Itoa(s.files), strconv.Itoa(s.rows), s.amount().FloatString(2))
		if s.rows > 0 && s.inPeriod.rows == 0 {
			n.Warn("no row of the source %s counts: check its month, its dates and its filters", ledger.Quote(name))
		}
	}
	n.Table(table)
	ownIBAN := func(a account) bool { return isIBAN(a.id) && n.banks[a.bank] == n.own }
	if rows := n.left.domestic; rows.count > 0 && slices.ContainsFunc(n.accounts, ownIBAN) {
		n.Warn("rows of cash whose account is no IBAN, unlike others of the bank: %d, the first in %s; "+
			"an account number and its IBAN count as two accounts, so export one form", rows.count, rows.first)
	}
}

// sourceFactor is the factor by which the rows a day of one source may change.
const sourceFactor = 1.5

// compareSources raises an alarm for each source that has vanished or changed sharply. A new name
// with about the same rows and money is the same source.
func (r *record) compareSources(before *record) {
	if len(before.Sources) == 1 && len(r.Sources) <= 1 { // the figures of the whole cover it
		return
	}
	added := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Sources)),
		func(name string) bool { return before.Sources[name].Files > 0 })
	near := func(a, b figure) bool { return max(a.Value, b.Value) <= shareFactor*min(a.Value, b.Value) }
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
			r.raise("source_rows:"+name, a.Value, b.Value, "rows a day"+of, "one of its files is missing, cut off, "+
				"there twice or of another month, or is read by another source, or a filtered value has changed")
		case differ(was.MoneyPerRow, is.MoneyPerRow, shareFactor):
			r.raise("source_money:"+name, was.MoneyPerRow.Value, is.MoneyPerRow.Value, "money for each row"+of,
				"its amounts are in another unit or currency")
		}
	}
}
