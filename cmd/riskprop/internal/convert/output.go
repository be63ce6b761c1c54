package convert

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// noPayer is the placeholder account id for an unknown payer.
const noPayer = "(no payer)"

// folderWriter writes the files that a party reads.
type folderWriter struct {
	mapping  *config.Map
	banks    *bankTable
	accounts *accountTable
	kinds    *kindTable
	sums     *periodSums
	scores   *scoreList // nil without Job.Scores

	withAdjacent bool // write adjacent.csv; set if there are payments outside the date range
	withLabels   bool // the mapping has a column of labels

	scored atomic.Bool // an initial score above 0 was written
}

// checkUnused returns an error unless each bank's folder under dir is missing or empty.
func (f *folderWriter) checkUnused(dir string, banks []uint32) error {
	for _, bank := range banks {
		path := filepath.Join(dir, f.banks.names[bank])
		_ = disk.Sweep(path) // on failure, the check below rejects the non-empty folder
		entries, err := os.ReadDir(path)
		if len(entries) > 0 || (err != nil && !errors.Is(err, os.ErrNotExist)) {
			return fmt.Errorf("%s already exists: move it away, or choose another folder with --out", path)
		}
	}
	return nil
}

// write writes a folder under dir for each bank, or none on error. records[i] belongs to banks[i].
func (f *folderWriter) write(dir string, banks []uint32, records []*store.Totals, all progress) error {
	var list []disk.File
	for i, bank := range banks {
		name := f.banks.names[bank]
		step := all.part(all.activity, i, len(banks))
		add := func(file string, text func(io.Writer) error) {
			list = append(list, disk.File{Path: filepath.Join(name, file), Text: text})
		}
		add(store.AccountsFile, func(w io.Writer) error { return f.writeAccounts(w, bank) })
		add(store.TransactionsFile, func(w io.Writer) error {
			counted := countingWriter{w, &records[i].Written.Bytes} // the totals file, written next, records the size
			return f.writePayments(counted, bank, f.sums.payments, f.sums.daily, step.report)
		})
		add(store.TotalsFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(records[i]) })
		if slices.ContainsFunc(f.sums.margin, func(p payment) bool { return f.accounts.involves(p, bank) }) {
			add(store.MarginFile, func(w io.Writer) error {
				return f.writePayments(w, bank, f.sums.margin, false, nil)
			})
		}
		if f.withAdjacent { // written even if empty, since "riskprop request read" looks for this file
			add(store.AdjacentFile, func(w io.Writer) error { return f.writeAdjacent(w, bank) })
		}
		if f.withLabels {
			add(store.LabelsFile, func(w io.Writer) error { return f.writeLabels(w, bank) })
		}
	}
	return disk.Output{Dir: dir, Private: true}.Write(list...)
}

// countingWriter is an io.Writer that keeps a running total of bytes written in *count.
type countingWriter struct {
	to    io.Writer
	count *int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	*w.count += int64(n)
	return n, err
}

// writeTable writes header followed by the rows. To produce the rows, it calls format concurrently
// on subranges of [0, items) and writes the results in order. If report is non-nil, it receives
// progress updates.
func writeTable(to io.Writer, header []string, items int, report func(done, all int),
	format func(w *tabular.Writer, from, to int)) error {
	w := tabular.NewWriter(to)
	w.Write(header...)
	if err := w.Flush(); err != nil {
		return err
	}
	ahead := min(4*runtime.GOMAXPROCS(0), 32)
	buffers := make([]bytes.Buffer, ahead+1)
	for i, text := range parallel.Ordered((items+rangeSize-1)/rangeSize, ahead, func(i int) []byte {
		buffer := &buffers[i%len(buffers)]
		buffer.Reset()
		w := tabular.NewWriter(buffer)
		format(w, i*rangeSize, min(items, (i+1)*rangeSize))
		_ = w.Flush() // writing to a bytes.Buffer cannot fail
		return buffer.Bytes()
	}) {
		if _, err := to.Write(text); err != nil {
			return err
		}
		if report != nil && i%16 == 0 {
			report((i+1)*rangeSize, items)
		}
	}
	return nil
}

// writeAccounts writes the accounts of a bank with their initial scores.
func (f *folderWriter) writeAccounts(to io.Writer, bank uint32) error {
	header := []string{"id", "risk_score"}
	if f.mapping.Accounts.OwnFunds != "" {
		header = append(header, "own_funds")
	}
	width := len(header)
	// Readers skip a row that has only numbers and a caption such as "Total".
	if slices.ContainsFunc(f.accounts.list, func(a account) bool { return a.bank == bank && tabular.IsCaption(a.id) }) {
		header = append(header, "row_type")
	}
	medians := f.medianRatios(bank)
	payers := sync.OnceValue(func() []bool {
		pays := make([]bool, len(f.accounts.list))
		for _, p := range f.sums.payments {
			pays[p.source] = pays[p.source] || p.destination != 0
		}
		return pays
	})
	return writeTable(to, header, len(f.accounts.list), nil, func(w *tabular.Writer, from, to int) {
		for i, a := range f.accounts.list[from:to] {
			if a.id == "" || a.bank != bank {
				continue
			}
			l, known := f.accounts.listed[uint32(from+i)]
			switch {
			case f.scores != nil:
				l.score = cmp.Or(f.scores.byAccount[from+i].score, l.score, "0")
			case f.mapping.Accounts.Score == "":
				score := 0.0
				if m := medians[l.business]; m < 1 { // avoid dividing by 0: the median ratio can round to 1
					score = max(0, (f.cashRatio(a)-m)/(1-m))
				}
				l.score = strconv.FormatFloat(score, 'f', 6, 64)
			case !known && !payers()[from+i]:
				continue // the account has no payment in the period
			case !known:
				l.score = "0" // without a row, its payments would vanish from its payees' income
			}
			if !f.scored.Load() && scoreValue(l.score) > 0 {
				f.scored.Store(true)
			}
			row := []string{a.id, l.score, l.funds, ""}
			row[width] = "account"
			w.Write(row[:len(header)]...)
		}
	})
}

// scoreValue returns the number that score represents.
func scoreValue(score string) float64 {
	x, _ := strconv.ParseFloat(score, 64) // scores were validated when they were read
	return x
}

// cashRatio returns the fraction of a's incoming money that is cash. ScoreConstant is added to the
// denominator to keep the ratio of small accounts low.
func (f *folderWriter) cashRatio(a account) float64 {
	return a.cash / (a.cash + a.income + f.mapping.ScoreConstant)
}

// medianRatios returns the median cash ratio of each line of business at a bank, or nil if the
// mapping has no such column.
func (f *folderWriter) medianRatios(bank uint32) map[int32]float64 {
	if f.mapping.Accounts.Business == "" {
		return nil
	}
	ratios := make(map[int32][]float64)
	for i, l := range f.accounts.listed {
		if a := f.accounts.list[i]; a.bank == bank {
			ratios[l.business] = append(ratios[l.business], f.cashRatio(a))
		}
	}
	medians := make(map[int32]float64)
	for business, list := range ratios {
		slices.Sort(list)
		medians[business] = (list[(len(list)-1)/2] + list[len(list)/2]) / 2
	}
	return medians
}

// writePayments writes the payments that involve bank. They must be aggregated by day if daily is
// set, and by period otherwise.
func (f *folderWriter) writePayments(to io.Writer, bank uint32, payments []payment, daily bool,
	report func(done, all int)) error {
	c := f.sums.calendar
	row := []string{"id_source", "bank_source", "id_destination", "bank_destination", "amount", "period", "kind"}
	if daily && c.hasDays() {
		row = append(row, "day")
	}
	if daily {
		row = append(row, "count")
	}
	if daily && c.Layout != "" {
		row = append(row, "date")
	}
	return writeTable(to, row, len(payments), report, func(w *tabular.Writer, from, to int) {
		f.formatPayments(w, bank, payments[from:to], daily)
	})
}

// formatPayments formats one batch of rows for writePayments.
func (f *folderWriter) formatPayments(w *tabular.Writer, bank uint32, payments []payment, daily bool) {
	c := f.sums.calendar
	row := make([]string, 7, 10)
	var number []byte
	var period, offset, date string
	for i, p := range payments {
		if i%prefetchBatch == 0 {
			f.accounts.prefetch(payments[i:min(i+prefetchBatch, len(payments))])
		}
		if i == 0 || p.day != payments[i-1].day { // the payments are sorted by day
			period = strconv.Itoa(int(p.day))
			if daily {
				period = strconv.Itoa(c.period(p.day))
				offset = strconv.Itoa(int(p.day - c.first))
				date = p.day.Date().Format(time.DateOnly)
			}
		}
		from, into := &f.accounts.list[p.source], &f.accounts.list[p.destination]
		if !f.accounts.involves(p, bank) {
			continue
		}
		row[0], row[1] = "", ""
		if p.source > 0 {
			row[0], row[1] = from.id, f.banks.names[from.bank]
		} else if p.flags&notCash != 0 {
			row[0], row[1] = noPayer, config.OutsideBank
		}
		number = p.amount.append(number[:0])
		row[2] = into.id
		row[3] = f.banks.names[into.bank]
		row[4] = string(number)
		row[5], row[6] = period, f.kinds.list[p.kind].name
		if p.destination == 0 {
			row[2] = ""
			row[3] = ""
			row[6] = ledger.Withdrawal
		}
		if daily {
			row = row[:7]
			if c.hasDays() {
				row = append(row, offset)
			}
			row = append(row, strconv.Itoa(int(max(1, p.count))))
		}
		if daily && c.Layout != "" {
			row = append(row, date)
		}
		w.Write(row...)
	}
}

// writeAdjacent writes the bank's interbank payments dated just outside the configured date range,
// since another bank may request information about them.
func (f *folderWriter) writeAdjacent(to io.Writer, bank uint32) error {
	header := []string{"id_source", "bank_source", "id_destination", "bank_destination", "amount", "count", "date"}
	return writeTable(to, header, len(f.sums.adjacent), nil, func(w *tabular.Writer, from, to int) {
		batch := f.sums.adjacent[from:to]
		f.accounts.prefetch(batch)
		for _, p := range batch {
			if from, into := f.accounts.list[p.source], f.accounts.list[p.destination]; f.accounts.involves(p, bank) {
				w.Write(from.id, f.banks.names[from.bank], into.id, f.banks.names[into.bank],
					string(p.amount.append(nil)), strconv.Itoa(int(max(1, p.count))), f.sums.calendar.format(p.day))
			}
		}
	})
}

// writeLabels writes the ids of the given bank's accounts that are labelled as launderers.
func (f *folderWriter) writeLabels(to io.Writer, bank uint32) error {
	w := tabular.NewWriter(to)
	w.Write("id", "label")
	for i, a := range f.accounts.all {
		if f.accounts.labelled[i] && a.bank == bank {
			w.Write(a.id, "launderer")
		}
	}
	return w.Flush()
}
