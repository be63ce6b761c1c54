package analysis_test

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// home is the bank whose results are tested. The banks "far" and "remote" are not consortium
// members.
const home = "here"

var consortium = []string{home, "there", "yonder"}

// Endpoints that do not identify an account.
var (
	cashDesk = ledger.Endpoint{} // source of cash deposits and destination of withdrawals
	nameless = ledger.Endpoint{Bank: "far", ID: "N/A"}
)

func customer(id string) ledger.Endpoint { return ledger.Endpoint{Bank: home, ID: id} }

func isNamed(e ledger.Endpoint) bool { return e != cashDesk && e != nameless }

// booking is a row of transactions.csv.
type booking struct {
	from, to ledger.Endpoint
	amount   float64 // a multiple of 0.25, so that sums are exact
	count    int
	day      float64 // NaN if unknown
	period   int
}

type bookings []booking

func (list bookings) where(wanted func(booking) bool) (found bookings) {
	for _, p := range list {
		if wanted(p) {
			found = append(found, p)
		}
	}
	return found
}

func (list bookings) from(e ledger.Endpoint) bookings {
	return list.where(func(p booking) bool { return p.from == e })
}

func (list bookings) to(e ledger.Endpoint) bookings {
	return list.where(func(p booking) bool { return p.to == e })
}

func (list bookings) with(e ledger.Endpoint) bookings {
	return list.where(func(p booking) bool { return p.from == e || p.to == e })
}

// reversed swaps payers and payees, so that one function can measure both directions.
func (list bookings) reversed() bookings {
	list = slices.Clone(list)
	for i, p := range list {
		list[i].from, list[i].to = p.to, p.from
	}
	return list
}

// byPayer groups the bookings by payer, omitting cash deposits and unnamed payers.
func (list bookings) byPayer() map[ledger.Endpoint]bookings {
	groups := make(map[ledger.Endpoint]bookings)
	for _, p := range list {
		if isNamed(p.from) {
			groups[p.from] = append(groups[p.from], p)
		}
	}
	return groups
}

func (list bookings) sum() (sum float64) {
	for _, p := range list {
		sum += p.amount
	}
	return sum
}

func (list bookings) count() (count float64) {
	for _, p := range list {
		count += float64(p.count)
	}
	return count
}

// books holds a bank's input data, from which the tests compute the expected results.
type books struct {
	scores     map[string]float64 // initial scores, by account id
	opening    map[string]float64 // own_funds column of accounts.csv, by account id
	outcomes   map[string]string
	rows       bookings
	timeColumn string // "date", "day", or empty if payments are undated
}

func newBooks() *books {
	return &books{scores: map[string]float64{}, opening: map[string]float64{}, outcomes: map[string]string{}}
}

// pay adds a single undated payment.
func (b *books) pay(from, to ledger.Endpoint, amount float64) {
	b.rows = append(b.rows, booking{from: from, to: to, amount: amount, count: 1, day: math.NaN()})
}

func (b *books) ids() []string { return slices.Sorted(maps.Keys(b.scores)) }

// all returns b.rows plus a cash deposit for each own_funds entry in accounts.csv.
func (b *books) all() bookings {
	list := slices.Clone(b.rows)
	for id, amount := range b.opening {
		list = append(list, booking{to: customer(id), amount: amount, count: 1, day: math.NaN()})
	}
	return list
}

// randomBooks generates a bank with ordinary customers, mules, rings and hubs. Account ids overlap
// between banks. times selects how payments are dated: "date", "day", "some dates", or empty for
// undated.
func randomBooks(random *rand.Rand, size int, times string, periods bool) *books {
	b := newBooks()
	b.timeColumn = map[string]string{"date": "date", "some dates": "date", "day": "day"}[times]
	own := func() ledger.Endpoint { return customer(fmt.Sprint("a", random.IntN(size))) }
	foreign := func(accounts int) ledger.Endpoint {
		bank := []string{"there", "there", "yonder", "far", "remote"}[random.IntN(5)]
		return ledger.Endpoint{Bank: bank, ID: fmt.Sprint("a", random.IntN(accounts))}
	}
	anyone := func() ledger.Endpoint {
		return []ledger.Endpoint{own(), own(), foreign(2), foreign(size), foreign(9 * size), foreign(9 * size),
			cashDesk, nameless}[random.IntN(8)]
	}
	amount := func() float64 { return math.Round(4*math.Exp(9*random.Float64())) / 4 }
	day := func() float64 { return float64(random.IntN(60)) / 2 }
	add := func(from, to ledger.Endpoint, amount, day float64) {
		p := booking{from: from, to: to, amount: amount, count: max(1, random.IntN(20)-15), day: day}
		if periods {
			p.period = int(day / 12)
		}
		if b.timeColumn == "date" {
			p.day = math.Floor(day)
		}
		if times == "" || (times == "some dates" && random.IntN(3) == 0) {
			p.day = math.NaN()
		}
		if from != to {
			b.rows = append(b.rows, p)
		}
	}
	hub := ledger.Endpoint{Bank: "there", ID: "hub"}
	for i := range size {
		a := customer(fmt.Sprint("a", i))
		b.scores[a.ID] = float64(random.IntN(4)) / 100
		if random.IntN(4) == 0 {
			b.scores[a.ID] = float64(30+random.IntN(70)) / 100
		}
		switch random.IntN(16) {
		case 0:
			b.outcomes[a.ID] = ledger.Reported
			b.scores[a.ID] = 1
		case 1:
			b.outcomes[a.ID] = ledger.Reported
		case 2:
			b.outcomes[a.ID] = ledger.Cleared
		case 3:
			b.opening[a.ID] = amount()
		case 4:
			continue
		}
		for range random.IntN(4) {
			add(anyone(), a, amount(), day())
		}
		for range random.IntN(4) {
			add(a, anyone(), amount(), day())
		}
		if size > 100 || random.IntN(3) == 0 {
			add(a, hub, amount(), day())
		}
		if random.IntN(4) == 0 { // a mule, which may return the money to its payer
			payer, sum := anyone(), amount()
			on := day()
			add(payer, a, sum+1, on)
			add(a, []ledger.Endpoint{payer, anyone()}[random.IntN(2)], sum, on+float64(random.IntN(9)))
		}
	}
	for range 1 + size/15 { // rings of mules that share counterparties
		partners := []ledger.Endpoint{foreign(size), foreign(size), foreign(size)}
		role := random.IntN(3)
		for range 2 + random.IntN(3) {
			mule := own()
			b.scores[mule.ID] = 0.9
			for _, partner := range partners[:1+random.IntN(3)] {
				if role == 0 || (role == 2 && random.IntN(2) == 0) {
					add(partner, mule, 3000+amount(), day())
				} else {
					add(mule, partner, 3000+amount(), day())
				}
			}
		}
	}
	add(customer("closed"), own(), amount(), day()) // the payer is missing from accounts.csv
	for range 12 * (size / 100) {                   // repeated payments with the same counterparty
		add(elsewhere("a0"), customer("a2"), 10, 3)
		add(customer("a3"), elsewhere("a0"), 10, 3)
	}
	for i := range size / 20 { // counterparties that both pay a1 and are paid by it
		add(elsewhere(fmt.Sprint("a", i)), customer("a1"), 100, 1)
		add(customer("a1"), elsewhere(fmt.Sprint("a", i)), 100, 20)
	}
	return b
}

func (b *books) files(bank string) (accounts, transactions []byte) {
	accounts = []byte("id,risk_score,own_funds\n")
	for _, id := range b.ids() {
		accounts = fmt.Appendf(accounts, "%s,%v,%v\n", id, b.scores[id], b.opening[id])
	}
	transactions = []byte("id_source,bank_source,id_destination,bank_destination,amount,count,period,kind")
	if b.timeColumn != "" {
		transactions = fmt.Append(transactions, ",", b.timeColumn)
	}
	for _, p := range b.rows {
		if p.from.Bank != bank && p.to.Bank != bank {
			continue
		}
		kind := "transfer"
		if p.to == cashDesk {
			kind = ledger.Withdrawal
		}
		transactions = fmt.Appendf(transactions, "\n%s,%s,%s,%s,%.2f,%d,%d,%s",
			p.from.ID, p.from.Bank, p.to.ID, p.to.Bank, p.amount, p.count, p.period, kind)
		switch {
		case b.timeColumn == "day":
			transactions = fmt.Append(transactions, ",", p.day)
		case b.timeColumn == "date" && math.IsNaN(p.day):
			transactions = append(transactions, ',')
		case b.timeColumn == "date": // start on 20 October so that the dates span two months
			date := time.Date(2026, 10, 20+int(p.day), 0, 0, 0, 0, time.UTC)
			transactions = fmt.Append(transactions, ",", date.Format(time.DateOnly))
		}
	}
	return accounts, append(transactions, '\n')
}

func (b *books) ledger(t *testing.T, bank string, rules ledger.Rules) *ledger.Ledger {
	t.Helper()
	accounts, transactions := b.files(bank)
	l, err := ledgertest.Read(rules.Itemized(), bank, consortium,
		ledger.File{Name: store.AccountsFile, Data: accounts},
		ledger.File{Name: store.TransactionsFile, Data: transactions})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// alone returns the result computed without other banks. Each final score is at least half the
// initial score.
func (b *books) alone(t *testing.T) *analysis.Report {
	t.Helper()
	r := analysis.Draft(analysis.Alone(b.ledger(t, home, ledgertest.Rules()), consortium, []float64{0.5}))
	r.Labels().Outcomes = b.outcomes
	return r
}

// peerBooks derives another member bank's books from b, dropping about 5 % of the payments.
func (b *books) peerBooks(random *rand.Rand, bank string) *books {
	other := newBooks()
	other.timeColumn = b.timeColumn
	for _, p := range b.rows {
		for _, e := range []ledger.Endpoint{p.from, p.to} {
			if e.Bank == bank {
				other.scores[e.ID] = float64(random.IntN(3)*random.IntN(2)) / 2
			}
		}
		if random.IntN(20) > 0 {
			other.rows = append(other.rows, p)
		}
	}
	other.scores["idle"] = 0
	return other
}

// trial is a randomly generated bank together with its analysis result.
type trial struct {
	*books
	*analysis.Report
	baseline *analysis.Report // result computed without the other banks
	random   *rand.Rand
	payments bookings
	seen     map[string]int // number of times each situation occurred, shared by all trials
}

// eachTrial calls check for a series of random banks, cycling through the ways of dating payments,
// both methods and the kinds of run. It fails if a situation listed in required is never recorded
// in trial.seen. Only half of the trials run unless slow tests are enabled.
func eachTrial(t *testing.T, trials int, required []string, check func(*testing.T, trial)) {
	t.Helper()
	if !long.Enabled() {
		trials /= 2
	}
	seen, ran := make(map[string]int), 0
	for seed := range trials {
		times := []string{"date", "day", "", "some dates", ""}[seed%5]
		run := []string{"joint", "alert_share", "withheld", "alone", "noise", "stored", "open_share"}[seed%7]
		method := []string{schema.Flow, schema.Neighbourhood}[seed%2]
		t.Run(fmt.Sprint(seed, " ", method, " ", run, " ", times), func(t *testing.T) {
			random := rand.New(rand.NewPCG(41, uint64(seed)))
			size := 5 + random.IntN(45)
			if seed%11 == 0 { // enough customers for the hub to qualify as widely used
				size = 120
			}
			b := randomBooks(random, size, times, method == schema.Flow && seed%5 >= 2)
			r, baseline := b.compute(t, random, method, run)
			ran++
			check(t, trial{b, r, baseline, random, b.all(), seen})
		})
	}
	for _, situation := range required {
		if seen[situation] == 0 && ran == trials {
			t.Errorf("no bank had %q", situation)
		}
	}
}

// compute returns the result for the given method and kind of run, and the baseline computed
// without the other banks.
func (b *books) compute(t *testing.T, random *rand.Rand, method, run string) (r, baseline *analysis.Report) {
	t.Helper()
	p := config.Parameters{Method: method}
	switch {
	case run == "noise":
		p.Noise = 0.05
	case run == "open_share" && method == schema.Neighbourhood:
		p.OpenShare = 0.2
	case run == "alert_share", run == "open_share":
		p.AlertShare = 0.1
	}
	l := b.ledger(t, home, p.Rules())
	r = analysis.Draft(analysis.Alone(l, consortium, p.Deltas()))
	baseline = r
	if run != "alone" {
		ledgers := []*ledger.Ledger{l}
		for _, bank := range consortium[1:] {
			ledgers = append(ledgers, b.peerBooks(random, bank).ledger(t, bank, p.Rules()))
		}
		joint := plain.Join(ledgers).Run(plain.Options{Delta: p.Deltas(), Periods: l.Periods(), Noise: p.Noise,
			Seed: 1, OpenShare: p.OpenShare, AlertShare: p.AlertShare})[0]
		for i, s := range joint.Scores {
			if (run == "withheld" || run == "stored") && random.IntN(5) == 0 {
				joint.Scores[i] = ledger.Score{ID: s.ID, Initial: s.Initial, Withheld: true}
			}
		}
		m, err := p.Propagate(l.Periods())
		if err != nil {
			t.Fatal(err)
		}
		r = analysis.Draft(analysis.Joint(m, consortium, l, joint.Matching, joint.Scores))
	}
	r.Labels().Outcomes = b.outcomes
	if run == "stored" {
		r = b.reread(t, r)
	}
	return r, baseline
}

// reread writes r and the bank's data and labels to disk, and reads the result back.
func (b *books) reread(t *testing.T, r *analysis.Report) *analysis.Report {
	t.Helper()
	data, scores := t.TempDir(), t.TempDir()
	accounts, transactions := b.files(home)
	labels := []byte("id,label\n")
	for _, id := range b.ids() {
		labels = fmt.Appendf(labels, "%s,%s\n", id, b.outcomes[id])
	}
	putFile(t, data, store.AccountsFile, accounts)
	putFile(t, data, store.TransactionsFile, transactions)
	putFile(t, data, store.LabelsFile, labels)
	if err := r.Write(scores); err != nil {
		t.Fatal(err)
	}
	stored, err := analysis.Read(data, scores)
	if err != nil {
		t.Fatal(err)
	}
	again := analysis.Draft(stored)
	if err := again.ReadLabels(); err != nil {
		t.Fatal(err)
	}
	return again
}

func putFile(t *testing.T, dir, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// pageNode is an HTML element, or a text node if name is empty.
type pageNode struct {
	name, id, class, data string
	children              []*pageNode
}

// find returns the outermost descendants of n that match selector: a tag name, #id or .class.
func (n *pageNode) find(selector string) (found []*pageNode) {
	for _, c := range n.children {
		if c.name == selector || "#"+c.id == selector || "."+c.class == selector {
			found = append(found, c)
		} else {
			found = append(found, c.find(selector)...)
		}
	}
	return found
}

func (n *pageNode) text() string {
	text := n.data
	for _, c := range n.children {
		text += c.text()
	}
	return text
}

// cells returns the cell texts of the tables that match the given selector, row by row, omitting
// header rows.
func (n *pageNode) cells(table string) (rows [][]string) {
	for _, found := range n.find(table) {
		for _, tr := range found.find("tr")[1:] {
			var row []string
			for _, cell := range tr.children {
				row = append(row, cell.text())
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// published holds the parsed files that an investigator receives: the HTML report and cases.csv.
type published struct {
	page *pageNode
	rows []map[string]string // rows of cases.csv, each keyed by column name
}

func publish(t *testing.T, r *analysis.Report) published {
	t.Helper()
	r.Limits().Top = 1
	files := r.ReportFiles("")
	var text bytes.Buffer
	if err := files[1].Text(&text); err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(&text).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	p := published{page: parseNodes(t, files[0].Data)}
	for _, record := range records[1:] {
		row := make(map[string]string)
		for i, column := range records[0] {
			row[column] = record[i]
		}
		p.rows = append(p.rows, row)
	}
	return p
}

// members returns the rows of a case in cases.csv.
func (p published) members(number int) map[ledger.Endpoint]map[string]string {
	rows := make(map[ledger.Endpoint]map[string]string)
	for _, row := range p.rows {
		if row["case"] == strconv.Itoa(number) {
			rows[ledger.Endpoint{Bank: row["bank"], ID: row["id"]}] = row
		}
	}
	return rows
}

func parseNodes(t *testing.T, page []byte) *pageNode {
	t.Helper()
	decoder, path := xml.NewDecoder(bytes.NewReader(page)), []*pageNode{{}}
	for {
		token, err := decoder.RawToken()
		if err == io.EOF {
			return path[0]
		}
		if err != nil {
			t.Fatal(err)
		}
		parent := path[len(path)-1]
		switch token := token.(type) {
		case xml.StartElement:
			n := &pageNode{name: token.Name.Local}
			for _, a := range token.Attr {
				switch a.Name.Local {
				case "id":
					n.id = a.Value
				case "class":
					n.class = a.Value
				}
			}
			parent.children = append(parent.children, n)
			path = append(path, n)
		case xml.EndElement:
			path = path[:len(path)-1]
		case xml.CharData:
			parent.children = append(parent.children, &pageNode{data: string(token)})
		}
	}
}

// matchesFigure reports whether figure, such as "1,234", "0.25", "94 %" or "< 1 %", equals value to
// the precision shown. An empty figure represents 0.
func matchesFigure(figure string, value float64) bool {
	switch figure {
	case "":
		return value == 0
	case "< 1 %":
		return value > 0 && value < 0.01
	case "> 99 %":
		return value > 0.99 && value < 1
	}
	figure, isShare := strings.CutSuffix(figure, " %")
	if isShare {
		value *= 100
	}
	_, decimals, _ := strings.Cut(figure, ".")
	x, err := strconv.ParseFloat(strings.ReplaceAll(figure, ",", ""), 64)
	return err == nil && math.Abs(x-value) <= 0.5*math.Pow10(-len(decimals))+1e-9
}

// wantFigure fails the test unless figure matches value; see [matchesFigure].
func wantFigure(t *testing.T, where, figure string, value float64) {
	t.Helper()
	if !matchesFigure(figure, value) {
		t.Errorf("%s: %q, but the books have %v", where, figure, value)
	}
}
