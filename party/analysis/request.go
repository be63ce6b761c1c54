package analysis

import (
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"riskprop/bus/disk"
	"riskprop/party/cases"
	"riskprop/party/config"
	"riskprop/party/internal/page"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

//go:embed request.html
var requestText string

// requestColumns are those of a request's CSV file. A reader needs the first five.
var requestColumns = []string{
	"id_source", "bank_source", "id_destination", "bank_destination", "amount",
	"currency", "count", "when", "asked_bank",
}

// request is all that leaves the bank. Its page and its CSV file are made of nothing else.
type request struct {
	From, To, Currency string
	Payments           map[string][]cases.Flow // by the id of the asked account, in the order of time
}

// Unaddressed reports whether the data do not name the asked bank.
func (q request) Unaddressed() bool { return isUnknown(q.To) }

func isUnknown(bank string) bool { return bank == config.OutsideBank || tabular.IsPlaceholder(bank) }

type endpoints map[ledger.Endpoint]bool

// Requests returns a page and a CSV file for each bank that some cases ask. They list the payments
// between the alerts of a case that are not cleared, and its accounts with ask or, with all, each
// of its counterparties at another bank. The numbers are those in a cases.csv of this result, since
// numbers change with the labels. Each account at an unknown bank gets a request of its own.
func (r *Result) Requests(casesFile string, numbers []int, all bool) ([]disk.File, error) {
	asked, err := r.readAsked(casesFile, numbers, all)
	if err != nil {
		return nil, err
	}
	b := r.book()
	requests := make(map[ledger.Endpoint]request) // by bank, and by account if that is unknown
	for _, row := range b.of(slices.Collect(maps.Keys(asked))...) {
		alert := min(row.From, row.To) // own accounts have the lower numbers
		other := b.Endpoints[otherSide(row, alert)]
		if !asked[alert][other] {
			continue
		}
		to := ledger.Endpoint{Bank: other.Bank}
		if isUnknown(other.Bank) {
			to = other
		}
		if _, found := requests[to]; !found {
			requests[to] = request{r.Run.Bank, other.Bank, r.Currency(), make(map[string][]cases.Flow)}
		}
		payments := requests[to].Payments
		payments[other.ID] = append(payments[other.ID], b.flow(row))
	}
	if len(requests) == 0 {
		return nil, errors.New("the alerts that deal with the accounts to ask about are cleared: choose other cases")
	}
	var files []disk.File
	unaddressed := 0
	for _, to := range slices.SortedFunc(maps.Keys(requests), ledger.Endpoint.Compare) {
		q, name := requests[to], r.Run.Bank+"-to-"+url.QueryEscape(to.Bank) // a non-member can have any name
		if q.Unaddressed() {
			unaddressed++
			name = fmt.Sprintf("%s-unaddressed-%d", r.Run.Bank, unaddressed)
		}
		html := page.Render(requestText, template.FuncMap{"money": money}, q)
		files = append(files,
			disk.File{Path: name + ".html", Data: html}, disk.File{Path: name + ".csv", Text: q.write})
	}
	return files, nil
}

// readAsked returns the accounts to ask about, by alert of some cases in a cases.csv.
func (r *Result) readAsked(path string, numbers []int, all bool) (map[uint32]endpoints, error) {
	b := r.book()
	byCase, byAlert := make(map[int]endpoints), make(map[uint32]endpoints)
	for _, number := range numbers {
		byCase[number] = make(endpoints)
	}
	columns := []string{"id", "bank", "case", "role", "ask", "rank"}
	err := eachRow(path, columns, 5, func(cells []string) error {
		named, ask := ledger.Endpoint{Bank: cells[1], ID: cells[0]}, tabular.ClassifyLabel(cells[4])
		number, err := strconv.Atoi(cells[2])
		if err != nil || ask == tabular.Unknown {
			return errors.New("case is no number, or ask is not true or false")
		}
		alert, err := isAlert(cells[3])
		wanted := alert || named.Bank != r.Run.Bank && (all || ask == tabular.Positive)
		if err != nil || byCase[number] == nil || !wanted {
			return err
		}
		at := slices.Index(b.Endpoints, named)
		switch {
		case at < 0 || alert && at >= len(b.accounts):
			return fmt.Errorf("the run has no account %s", ledger.Quote(named.ID))
		case !alert:
			byCase[number][named] = true
		case cells[5] != "" && cells[5] != strconv.Itoa(b.accounts[at].Rank):
			return errors.New("the rank is that of another run")
		case r.Labels.Outcomes[named.ID] != ledger.Cleared, r.earlierClearance(named.ID) != "":
			byAlert[uint32(at)] = byCase[number]
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("%w: riskprop report writes the cases", err)
	}
	for _, number := range numbers {
		if len(byCase[number]) == 0 {
			return nil, fmt.Errorf("%s has no case %d, or the case has no account to ask about: "+
				"check the number; --all takes any counterparty at another bank", path, number)
		}
	}
	return byAlert, nil
}

func (q request) write(to io.Writer) error {
	w := tabular.NewWriter(to)
	w.Write(requestColumns...)
	for _, id := range slices.Sorted(maps.Keys(q.Payments)) {
		for _, f := range q.Payments[id] {
			w.Write(f.From.ID, f.From.Bank, f.To.ID, f.To.Bank, number(f.Amount, 4), q.Currency,
				strconv.Itoa(f.Count), f.When.First(), q.To)
		}
	}
	return w.Flush()
}
