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
	"strings"
	"time"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// choose returns the banks that get a folder, and checks what their folders need.
func (n *network) choose(count int, p *ledger.Problems) []uint32 {
	if p.Count > 0 {
		return nil // the tables are not complete
	}
	if !n.counted.Set && n.leftOut.Early+n.leftOut.Late > 0 {
		if !n.withinMargin() {
			p.Addf("no payments were found from time.start to time.end: the rows are from %s to %s; "+
				"check these and time.layout",
				n.window.format(n.exported.First), n.window.format(n.exported.Last))
			return nil
		}
		n.counted, n.idle = n.exported, true
	}
	if !n.counted.Set {
		p.Addf("no payments were found: " +
			"is there a table of transactions among the files, with payments between two accounts, " +
			"that pass only and skip?")
		return nil
	}
	if _, there := n.named[n.own]; !there && n.own != "" {
		p.Addf("no account is at bank %s: the tables name the banks %s; say under banks which of them it is",
			n.own, ledger.QuoteAll(n.banks))
		return nil
	}
	banks := n.largest(count)
	if len(banks) == 0 {
		p.Addf("no account is at a known bank: list the codes %s under banks", ledger.QuoteAll(n.banks[n.dealt:]))
	}
	chosen := make([]bool, len(n.banks))
	for _, bank := range banks {
		chosen[bank] = true
		if err := schema.ValidateName(n.banks[bank]); err != nil {
			p.Addf("a bank gets a folder of its name, but %v: give it another one under banks", err)
		}
	}
	if periods := n.calendar().period(n.counted.Last); periods > ledger.MaxPeriod {
		p.Addf("the payments span %d periods, from %s to %s, and there can be %d: "+
			"is a date wrong, or the period too short? "+
			"The last is in %s", periods+1, n.window.format(n.counted.First), n.window.format(n.counted.Last),
			ledger.MaxPeriod+1, n.latest)
	}
	if n.described.Accounts.Score != "" {
		for i, a := range n.all {
			if _, listed := n.listed[i]; chosen[a.bank] && a.cash+a.income > 0 && !listed {
				p.Addf("account %s of bank %s receives money in line %d and is in no table of accounts: "+
					"add it with its score",
					ledger.Quote(a.id), ledger.Quote(n.banks[a.bank]), a.line)
			}
		}
	}
	before := len(n.payments)
	n.drop(fateUnused, func(p payment) bool {
		return !chosen[n.bankAt[p.destination]] && (p.source == 0 || !chosen[n.bankAt[p.source]])
	})
	if n.own != "" {
		n.leftOut.OtherBanks = before - len(n.payments)
		if before > 0 && len(n.payments) == 0 {
			p.Addf(
				"no payment is from or to bank %s: the tables name the banks %s; say under banks which of them it is",
				n.own, n.otherBanks())
		}
	}
	for _, p := range n.payments {
		if !n.window.covers(p.day) { // finish needs them for the margin
			n.totals.move(fateOutside, p.rows, p.amount)
		}
	}
	return banks
}

// otherBanks returns the names of the banks besides the own one.
func (n *network) otherBanks() string {
	return ledger.QuoteAll(slices.DeleteFunc(slices.Clone(n.banks), func(name string) bool { return name == n.own }))
}

// largest returns the banks with the most accounts, or the one whose tables these are.
func (n *network) largest(count int) []uint32 {
	if n.own != "" {
		return []uint32{n.name(n.own)}
	}
	accounts := make([]int, len(n.banks))
	for _, a := range n.all {
		accounts[a.bank]++
	}
	var banks []uint32
	for i := range uint32(len(n.banks)) {
		if !n.standIn[i] && (accounts[i] > 0 || len(n.coded) == 0) {
			banks = append(banks, i)
		}
	}
	slices.SortFunc(banks, func(a, b uint32) int {
		return cmp.Or(accounts[b]-accounts[a], strings.Compare(n.banks[a], n.banks[b]))
	})
	return banks[:min(count, len(banks))]
}

// write writes the folders of the banks, or none.
func (n *network) write(dir string, banks []uint32, all progress) error {
	var list []disk.File
	for i, bank := range banks {
		name := n.banks[bank]
		step := all.part(all.activity, i, len(banks))
		_ = disk.Sweep(filepath.Join(dir, name)) // what stays is reported below
		entries, err := os.ReadDir(filepath.Join(dir, name))
		if len(entries) > 0 || err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%s is there already, and nothing in it is overwritten: "+
				"choose another folder with --out, or move it away",
				filepath.Join(dir, name))
		}
		add := func(file string, text func(io.Writer) error) {
			list = append(list, disk.File{Path: filepath.Join(name, file), Text: text})
		}
		add(config.AccountsFile, func(w io.Writer) error { return n.writeAccounts(w, bank) })
		add(config.TransactionsFile, func(w io.Writer) error {
			return n.writePayments(w, bank, n.payments, n.days, step.report)
		})
		n.records[name].Currency = n.resultCurrency()
		add(config.TotalsFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(n.records[name]) })
		if slices.ContainsFunc(n.margin, func(p payment) bool { return n.involves(p, bank) }) {
			add(config.MarginFile, func(w io.Writer) error { return n.writePayments(w, bank, n.margin, false, nil) })
		}
		if n.totals.fates[fateOutside].rows > 0 { // even if it is empty, for request read
			add(config.AdjacentFile, func(w io.Writer) error { return n.writeAdjacent(w, bank) })
		}
		if n.maps(columns.Label) || n.described.Accounts.Label != "" {
			add(config.LabelsFile, func(w io.Writer) error { return n.writeLabels(w, bank) })
		}
	}
	return disk.Output{Dir: dir, Private: true}.Write(list...)
}

// writeTable writes a header, and then in order the rows that format gives concurrently for ranges
// of so many items. It calls report, unless that is nil, with the number of items that are done.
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
		_ = w.Flush() // a buffer never fails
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
func (n *network) writeAccounts(to io.Writer, bank uint32) error {
	header := []string{"id", "risk_score"}
	if n.described.Accounts.OwnFunds != "" {
		header = append(header, "own_funds")
	}
	usual := n.usual(bank)
	return writeTable(to, header, len(n.accounts), nil, func(w *tabular.Writer, from, to int) {
		for i, a := range n.accounts[from:to] {
			if a.id == "" || a.bank != bank {
				continue
			}
			l, known := n.listed[uint32(from+i)]
			if n.described.Accounts.Score == "" {
				score := 0.0
				if m := usual[l.business]; m < 1 { // it is 1 if the constant is too small to matter
					score = max(0, (n.cashRatio(a)-m)/(1-m))
				}
				l.score = strconv.FormatFloat(score, 'f', 6, 64)
			} else if !known {
				continue // it only pays, and the ledger says so
			}
			row := []string{a.id, l.score, l.funds}
			w.Write(row[:len(header)]...)
		}
	})
}

// cashRatio returns the part of an account's money that was paid in as cash.
func (n *network) cashRatio(a account) float64 {
	return a.cash / (a.cash + a.income + n.described.ScoreConstant)
}

// usual returns the median of the cash ratios at a bank by line of business, or nothing if lines of
// business are not known.
func (n *network) usual(bank uint32) map[int32]float64 {
	if n.described.Accounts.Business == "" {
		return nil
	}
	ratios := make(map[int32][]float64)
	for i, l := range n.listed {
		if a := n.accounts[i]; a.bank == bank {
			ratios[l.business] = append(ratios[l.business], n.cashRatio(a))
		}
	}
	medians := make(map[int32]float64)
	for business, list := range ratios {
		slices.Sort(list)
		medians[business] = (list[(len(list)-1)/2] + list[len(list)/2]) / 2
	}
	return medians
}

// involves reports whether a payment has an account of a bank on at least one side.
func (n *network) involves(p payment, bank uint32) bool {
	return p.destination > 0 && n.bankAt[p.destination] == bank ||
		p.source > 0 && n.bankAt[p.source] == bank
}

// writePayments writes the payments with an account of a bank on at least one side. They are by
// period, unless they are daily.
func (n *network) writePayments(to io.Writer, bank uint32, payments []payment, daily bool,
	report func(done, all int)) error {
	c := n.calendar()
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
		n.formatPayments(w, bank, payments[from:to], daily)
	})
}

// formatPayments writes some rows for writePayments.
func (n *network) formatPayments(w *tabular.Writer, bank uint32, payments []payment, daily bool) {
	c := n.calendar()
	row := make([]string, 7, 10)
	var number []byte
	var period, offset, date string
	for i, p := range payments {
		if i%prefetched == 0 {
			n.prefetch(payments[i:min(i+prefetched, len(payments))])
		}
		if i == 0 || p.day != payments[i-1].day { // the payments are sorted by day
			period = strconv.Itoa(int(p.day))
			if daily {
				period = strconv.Itoa(c.period(p.day))
				offset = strconv.Itoa(int(p.day - c.first))
				date = p.day.Date().Format(time.DateOnly)
			}
		}
		from, into := &n.accounts[p.source], &n.accounts[p.destination]
		if !n.involves(p, bank) {
			continue
		}
		row[0], row[1] = "", ""
		if p.source > 0 {
			row[0], row[1] = from.id, n.banks[from.bank]
		} else if p.flags&notCash != 0 {
			row[0], row[1] = noPayer, config.OutsideBank
		}
		number = p.amount.append(number[:0])
		row[2] = into.id
		row[3] = n.banks[into.bank]
		row[4] = string(number)
		row[5], row[6] = period, n.kinds[p.kind].name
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

// writeAdjacent writes the payments of a bank that requests may list although no period has them.
func (n *network) writeAdjacent(to io.Writer, bank uint32) error {
	header := []string{"id_source", "bank_source", "id_destination", "bank_destination", "amount", "count", "date"}
	return writeTable(to, header, len(n.adjacent), nil, func(w *tabular.Writer, from, to int) {
		batch := n.adjacent[from:to]
		n.prefetch(batch)
		for _, p := range batch {
			if from, into := n.accounts[p.source], n.accounts[p.destination]; n.involves(p, bank) {
				w.Write(from.id, n.banks[from.bank], into.id, n.banks[into.bank], string(p.amount.append(nil)),
					strconv.Itoa(int(max(1, p.count))), n.window.format(p.day))
			}
		}
	})
}

// prefetched is the number of payments for one call of prefetch.
const prefetched = 128

// prefetch loads ids and banks into the CPU cache. They are scattered in memory, and only in a
// loop as short as this do the cache misses overlap. The result keeps the loads from being removed.
//
//go:noinline
func (n *network) prefetch(payments []payment) (sum byte) {
	for _, p := range payments {
		for _, account := range [...]uint32{p.source, p.destination} {
			if id := n.accounts[account].id; id != "" {
				sum += id[0] + id[len(id)-1] + byte(n.bankAt[account]+n.accounts[account].bank)
			}
		}
	}
	return sum
}

// writeLabels writes the accounts of a bank that have a label.
func (n *network) writeLabels(to io.Writer, bank uint32) error {
	w := tabular.NewWriter(to)
	w.Write("id", "label")
	for i, a := range n.all {
		if n.labelled[i] && a.bank == bank {
			w.Write(a.id, "launderer")
		}
	}
	return w.Flush()
}
