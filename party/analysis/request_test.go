package analysis_test

import (
	"bytes"
	"encoding/csv"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/internal/page/pagetest"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

const (
	requestHeader = "id_source,bank_source,id_destination,bank_destination,amount,currency,count,when,asked_bank\n"
	requestCases  = "case,role,id,bank,ask\n"

	// H1 and H2 form one case and H3 another. H4 is not an alert, but receives payments from H1 and
	// T1.
	requestScores   = "H1,0.9137\nH2,0.8241\nH3,0.7353\nH4,0.0179\n"
	requestPayments = `H1,here,T1,there,20.25,2026-11-09
T1,there,H1,here,9000.50,2026-11-02
T1,there,H1,here,1100,2026-11-05
T1,there,H2,here,7000,2026-11-03
H2,here,T2,there,310,2026-11-04
H1,here,Y1,yonder,8800,2026-11-06
H1,here,H2,here,555,2026-11-07
H1,here,H4,here,444,2026-11-08
T1,there,H4,here,333,2026-11-10
T3,there,H3,here,6000,2026-11-11
H3,here,T1,there,66,2026-11-12
,,H1,here,222,2026-11-13
H1,here,N/A,yonder,111,2026-11-14
`
	requestChoice = requestCases + `71,alert,H1,here,false
71,alert,H2,here,false
71,payer,T1,there,true
71,payee,T2,there,false
71,payee,Y1,yonder,true
71,payee,H4,here,false
72,alert,H3,here,false
72,payer,T3,there,true
72,payee,T1,there,false
`
	requestT1 = `T1,there,H1,here,9000.5000,,1,2026-11-02,there
T1,there,H2,here,7000.0000,,1,2026-11-03,there
T1,there,H1,here,1100.0000,,1,2026-11-05,there
H1,here,T1,there,20.2500,,1,2026-11-09,there
`
	requestT2 = "H2,here,T2,there,310.0000,,1,2026-11-04,there\n"
	requestT3 = "T3,there,H3,here,6000.0000,,1,2026-11-11,there\n"
	requestY1 = "H1,here,Y1,yonder,8800.0000,,1,2026-11-06,yonder\n"
)

// requestResult computes bank's result from accounts and payments, which are CSV rows without
// headers.
func requestResult(t *testing.T, p config.Parameters, bank, accounts, payments string) *analysis.Report {
	t.Helper()
	const header = "id_source,bank_source,id_destination,bank_destination,amount,date\n"
	members := []string{"here", "there", "yonder"}
	l, err := ledgertest.Read(p.Rules().Itemized(), bank, members,
		ledger.File{Name: "accounts.csv", Data: []byte("id,risk_score\n" + accounts)},
		ledger.File{Name: "transactions.csv", Data: []byte(header + payments)})
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	options := plain.Options{Delta: p.Deltas(), Periods: 1, AlertShare: p.AlertShare}
	own := plain.Join([]*ledger.Ledger{l}).Run(options)[0]
	return analysis.Draft(analysis.Joint(manifest, members, l, own.Matching, own.Scores))
}

func requestSample(t *testing.T) *analysis.Report {
	t.Helper()
	return requestResult(t, config.Parameters{}, "here", requestScores, requestPayments)
}

// requestFile writes text to a temporary file and returns its path.
func requestFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	err := os.WriteFile(path, []byte(text), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// requestTexts returns the contents of files, keyed by path.
func requestTexts(t *testing.T, files []disk.File) map[string]string {
	t.Helper()
	texts := make(map[string]string)
	for _, f := range files {
		text := bytes.NewBuffer(f.Data)
		if f.Text != nil {
			err := f.Text(text)
			if err != nil {
				t.Fatal(err)
			}
		}
		texts[f.Path] = text.String()
	}
	return texts
}

// requestByNumber calls [analysis.Requests.RequestsFor] with case numbers.
func requestByNumber(r *analysis.Report, casesFile string, numbers []int, all bool) ([]disk.File, error) {
	var names []string
	for _, number := range numbers {
		names = append(names, strconv.Itoa(number))
	}
	files, _, err := r.Requests().RequestsFor(casesFile, names, all)
	return files, err
}

// requestsOf returns the request files for the given case numbers, keyed by path. cases is the
// content of cases.csv.
func requestsOf(t *testing.T, r *analysis.Report, cases string, all bool, numbers ...int) map[string]string {
	t.Helper()
	files, err := requestByNumber(r, requestFile(t, store.CasesFile, cases), numbers, all)
	if err != nil {
		t.Fatal(err)
	}
	return requestTexts(t, files)
}

func TestRequestHasTheChosenPayments(t *testing.T) {
	t.Parallel()
	both := map[string]string{"there": requestT1, "yonder": requestY1}
	for name, c := range map[string]struct {
		numbers  []int
		all      bool
		outcomes map[string]string
		edit     []string
		want     map[string]string // CSV rows, keyed by recipient bank
	}{
		"one case":     {numbers: []int{71}, want: both},
		"named twice":  {numbers: []int{71, 71}, want: both},
		"another case": {numbers: []int{72}, want: map[string]string{"there": requestT3}},
		// Only case 71 asks about T1, so the payment from H3 (case 72) to T1 is omitted.
		"two cases": {numbers: []int{72, 71},
			want: map[string]string{"there": requestT1 + requestT3, "yonder": requestY1}},
		"all": {numbers: []int{71}, all: true,
			want: map[string]string{"there": requestT1 + requestT2, "yonder": requestY1}},
		"cleared": {numbers: []int{71}, outcomes: map[string]string{"H1": ledger.Cleared},
			want: map[string]string{"there": "T1,there,H2,here,7000.0000,,1,2026-11-03,there\n"}},
		"reported": {numbers: []int{71}, outcomes: map[string]string{"H1": ledger.Reported}, want: both},
		"ask is edited": {numbers: []int{71},
			edit: []string{"T2,there,false", "T2,there,TRUE", "yonder,true", "yonder,no"},
			want: map[string]string{"there": requestT1 + requestT2}},
		"own customer with ask": {numbers: []int{71}, edit: []string{"H4,here,false", "H4,here,true"}, want: both},
		"saved again":           {numbers: []int{71}, edit: []string{",", ";", "\n", "\r\n"}, want: both},
	} {
		t.Run(name, func(t *testing.T) {
			r := requestSample(t)
			r.Labels().Outcomes = c.outcomes
			files := requestsOf(t, r, strings.NewReplacer(c.edit...).Replace(requestChoice), c.all, c.numbers...)
			if len(files) != 2*len(c.want) {
				t.Errorf("files %q", slices.Sorted(maps.Keys(files)))
			}
			for bank, rows := range c.want {
				if got := files["here-to-"+bank+".csv"]; got != requestHeader+rows {
					t.Errorf("to %s:\n%swant\n%s", bank, got, rows)
				}
				page := pagetest.Read(t, []byte(files["here-to-"+bank+".html"]))
				if got := strings.Count(page.Text, "2026-11-"); got != strings.Count(rows, "\n") {
					t.Errorf("the page to %s has %d payments", bank, got)
				}
			}
		})
	}
}

// The HTML request must reveal only the selected payments. Every id and figure contains a digit, so
// the test finds leaks by searching for digits outside the stylesheet.
func TestRequestPageShowsOnlySelectedPayments(t *testing.T) {
	t.Parallel()
	r := requestSample(t)
	r.Labels().Outcomes = map[string]string{"H1": ledger.Reported, "H4": ledger.Cleared}
	page := requestsOf(t, r, requestChoice, true, 71)["here-to-there.html"]
	pagetest.Check(t, []byte(page))
	page = regexp.MustCompile(`(?s)<style>.*</style>`).ReplaceAllString(page, "")
	document := pagetest.Read(t, []byte(page))
	want := strings.Fields(`T1 2026-11-02 H1 9,000.50 1 2026-11-03 H2 7,000.00 1 2026-11-05 H1 1,100.00 1
		2026-11-09 H1 20.25 1 T2 2026-11-04 H2 310.00 1`)
	if got := regexp.MustCompile(`\S*\d\S*`).FindAllString(document.Text, -1); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	for name, values := range document.Values {
		if name != "charset" && name != "content" && strings.ContainsAny(strings.Join(values, ""), "0123456789") {
			t.Errorf("attribute %s: %q", name, values)
		}
	}
	if word := regexp.MustCompile(`(?i)yonder|score|rank|alert|\bcase|reported|cleared`).FindString(page); word != "" {
		t.Errorf("the page has %q", word)
	}
	// The two amount columns show money sent and received by the queried account, in that order.
	cells := regexp.MustCompile(`</td>`).ReplaceAllString(page, "|")
	cells = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(cells, "")
	for _, row := range []string{"2026-11-02|H1|9,000.50||1|", "2026-11-09|H1||20.25|1|"} {
		if !strings.Contains(cells, row) {
			t.Errorf("no row %s in %s", row, cells)
		}
	}
}

// A request must be byte-identical regardless of scores, ranks, labels, case numbers, scoring
// method and unrelated payments.
func TestRequestDependsOnlyOnSelection(t *testing.T) {
	t.Parallel()
	first := requestSample(t)
	want := requestsOf(t, first, requestChoice, false, 71)
	const scores = "H1,0.001\nH2,0.02\nH3,0.3\nH4,1\nH5,0.6\n"
	const payments = requestPayments + "T1,there,H5,here,98765,2026-11-01\nH1,here,F1,far,4321,2026-11-20\n"
	for _, method := range []string{schema.Flow, schema.Neighbourhood} {
		for _, share := range []float64{0, 0.25} {
			r := requestResult(t, config.Parameters{Method: method, AlertShare: share}, "here", scores, payments)
			r.Labels().ByID = map[string]string{"H1": ledger.Reported, "H2": "launderer"}
			r.Labels().Outcomes = map[string]string{"H1": ledger.Reported, "H4": ledger.Cleared}
			now, _ := r.Find("H1")
			if before, _ := first.Find("H1"); now.Rank == before.Rank {
				t.Fatalf("both results have rank %d for H1", now.Rank)
			}
			got := requestsOf(t, r, strings.ReplaceAll(requestChoice, "71,", "5,"), false, 5)
			if !maps.Equal(got, want) {
				t.Errorf("%s with alert_share %v:\n%s", method, share, got["here-to-there.csv"])
			}
		}
	}
}

// With an unedited cases.csv, a case's requests must ask about exactly the accounts in its Ask
// field.
func TestRequestFollowsTheCases(t *testing.T) {
	t.Parallel()
	for _, method := range []string{schema.Flow, schema.Neighbourhood} {
		for _, share := range []float64{0, 0.25} {
			r := requestResult(t, config.Parameters{Method: method, AlertShare: share}, "here",
				requestScores, requestPayments)
			cases := requestTexts(t, r.ReportFiles(""))[store.CasesFile]
			c := r.Cases()[0]
			files := requestsOf(t, r, cases, false, c.Number)
			if len(files) != 2*len(c.Ask) {
				t.Errorf("%s, %v: %d files for %v", method, share, len(files), c.Ask)
			}
			for _, q := range c.Ask {
				named := regexp.MustCompile(`[TY]\d`).FindAllString(files["here-to-"+q.Bank+".csv"], -1)
				if got := slices.Compact(named); !slices.Equal(got, slices.Sorted(slices.Values(q.Accounts))) {
					t.Errorf("%s, %v: %q for %v", method, share, got, q)
				}
			}
		}
	}
}

func TestRequestRejectsInvalidSelection(t *testing.T) {
	t.Parallel()
	edited := func(old, text string) string { return strings.Replace(requestChoice, old, text, 1) }
	for name, c := range map[string]struct {
		cases   string
		numbers []int
		want    string // expected error substring
	}{
		"unknown case":         {requestChoice, []int{73}, "case 73"},
		"one unknown case":     {requestChoice, []int{71, 0}, "case 0"},
		"nobody to ask":        {edited("T3,there,true", "T3,there,false"), []int{72}, "--all"},
		"all alerts cleared":   {requestChoice, []int{72}, "cleared"},
		"empty":                {"", []int{71}, "cases.csv"},
		"header only":          {requestCases, []int{71}, "cases.csv"},
		"missing column":       {edited("ask", "other"), []int{71}, "ask"},
		"case is no number":    {edited("71,payer", "one,payer"), []int{71}, "cases.csv:4: "},
		"ask is no answer":     {edited("T1,there,true", "T1,there,perhaps"), []int{71}, "cases.csv:4: "},
		"unknown alert":        {edited("H2", "H9"), []int{71}, "cases.csv:3: "},
		"alert at other bank":  {edited("H1,here", "H1,there"), []int{71}, "cases.csv:2: "},
		"cut within a row":     {requestCases + "71,alert,H1,here,false\n71,payer,T1", []int{71}, "cases.csv"},
		"unknown role":         {edited("71,alert,H2", "71,alert.,H2"), []int{71}, "cases.csv:3: "},
		"another run":          {"case,role,id,bank,ask,rank\n71,alert,H1,here,false,4\n", []int{71}, "cases.csv:2: "},
		"unknown counterparty": {edited("71,payer,T1", "71,payer,T01"), []int{71}, "cases.csv:4: "},
	} {
		t.Run(name, func(t *testing.T) {
			r := requestSample(t)
			r.Labels().Outcomes = map[string]string{"H3": ledger.Cleared}
			files, err := requestByNumber(r, requestFile(t, store.CasesFile, c.cases), c.numbers, false)
			if err == nil || !strings.Contains(err.Error(), c.want) || files != nil {
				t.Errorf("%d files and %v, want an error with %q", len(files), err, c.want)
			}
		})
	}
}

// Names of non-member banks are not validated, so they must be escaped in file names.
func TestRequestStaysInItsFolder(t *testing.T) {
	t.Parallel()
	names := []string{"../x", "/../../x", `..\x`, "..%2fx", "c:x"}
	var payments string
	for _, bank := range names {
		payments += "H1,here,F1," + bank + ",900,2026-11-02\n"
	}
	r := requestResult(t, config.Parameters{}, "here", "H1,1\n", payments)
	files := requestsOf(t, r, requestTexts(t, r.ReportFiles(""))[store.CasesFile], true, 1)
	if len(files) != 2*len(names) {
		t.Errorf("%d files for %d banks", len(files), len(names))
	}
	for path := range files {
		if !filepath.IsLocal(path) || strings.ContainsAny(path, `/\:`) {
			t.Errorf("%q is no plain name of a file", path)
		}
	}
}

// Account ids must not be interpreted as spreadsheet formulas or HTML, and the recipient must still
// be able to look them up.
func TestRequestKeepsIDs(t *testing.T) {
	t.Parallel()
	var elements []string
	for _, id := range []string{"T", "=1+1", "@A1", "-1", "<script>alert(1)</script>", `a,"b`, "x;=1", "007"} {
		theirs := `"` + strings.ReplaceAll(id, `"`, `""`) + `"`
		ours := `"` + strings.ReplaceAll(id, `"`, `""`) + `0"`
		payment := theirs + ",there," + ours + ",here,1234.567,2026-11-02\n"
		r := requestResult(t, config.Parameters{}, "here", ours+",1\n", payment)
		files := requestsOf(t, r, requestTexts(t, r.ReportFiles(""))[store.CasesFile], false, 1)

		page := pagetest.Read(t, []byte(files["here-to-there.html"]))
		if elements == nil {
			elements = page.Elements
		}
		if !slices.Equal(page.Elements, elements) || !strings.Contains(page.Text, " "+id+" ") {
			t.Errorf("%s changes the page, or is not on it: %q", id, page.Elements)
		}

		text := files["here-to-there.csv"]
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) != 2 {
			t.Fatal(text, err)
		}
		if slices.ContainsFunc(rows[1], regexp.MustCompile(`(^|;)[-=+@]`).MatchString) {
			t.Errorf("%q has a formula", rows[1])
		}

		asked := requestResult(t, config.Parameters{}, "there", theirs+",0\n", payment)
		list := askedAbout(t, asked, text)
		if len(list) != 1 || list[0].ID != id || list[0].Listed != 1234.567 || list[0].Booked != 1234.567 {
			t.Errorf("%s comes back as %+v", id, list[0])
		}
	}
}

// askedAbout parses text as an incoming request and returns the queried accounts.
func askedAbout(t *testing.T, r *analysis.Report, text string) []*analysis.Asked {
	t.Helper()
	list, err := r.Requests().ReadRequest(requestFile(t, "request.csv", text))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// The amounts in an incoming request are unverified, so ReadRequest also returns the totals from
// the recipient's own ledger.
func TestAskedAccounts(t *testing.T) {
	t.Parallel()
	const request = "id_source,bank_source,id_destination,bank_destination,amount\n" +
		"T3,there,H3,here,99999\n" + // more than was paid
		"T1,there,H1,here,9000.50\nH1,here,T1,there,20.25\n" + // one payment is missing
		"T1,there,H9,here,5\n" + // no such account
		"T1,yonder,H2,here,7000\n" + // T1 is at another bank
		"T1,there,H4,here,333\n"
	type sums struct {
		id             string
		known          bool
		listed, booked float64
	}
	want := []sums{
		{"H1", true, 9020.75, 10120.75}, {"H2", true, 7000, 0}, {"H3", true, 99999, 6000}, {"H4", true, 333, 333},
		{"H9", false, 5, 0},
	}
	for _, p := range []config.Parameters{{}, {Method: schema.Neighbourhood}, {AlertShare: 0.25}} {
		r := requestResult(t, p, "here", requestScores, requestPayments)
		r.Labels().Outcomes = map[string]string{"H3": ledger.Reported}
		alerts := make(map[string]analysis.Entry)
		for _, c := range r.Cases() {
			for _, e := range c.Alerts {
				alerts[e.ID] = e
			}
		}
		var got []sums
		for _, a := range askedAbout(t, r, request) {
			got = append(got, sums{a.ID, a.Known, a.Listed, a.Booked})
			account, _ := r.Find(a.ID)
			if a.Rank != account.Rank || (a.Known && !slices.Equal(a.Reasons, r.Reasons(account))) {
				t.Errorf("%+v has another rank or other reasons than %+v", a, account)
			}
			if e, found := alerts[a.ID]; found && (a.Status != e.Status || !slices.Equal(a.Cases, []int{e.Case})) {
				t.Errorf("%+v is the alert %+v", a, e)
			}
			if !a.Known && (a.Status != "" || a.Cases != nil || a.Reasons != nil) {
				t.Errorf("%+v is unknown", a)
			}
		}
		if !slices.Equal(got, want) || len(alerts) == 0 {
			t.Errorf("%v with %d alerts, want %v", got, len(alerts), want)
		}
	}
}

// Payer and payee IBANs must match despite differences in spacing or case.
func TestReadRequestNormalizesIBANs(t *testing.T) {
	t.Parallel()
	r := requestResult(t, config.Parameters{}, "here", "NL91ABNA0417164300,1\n",
		"DE89370400440532013000,there,NL91ABNA0417164300,here,50,2026-11-02\n")
	for _, row := range []string{
		"DE89370400440532013000,there,nl91 abna 0417 1643 00,here,50,,1,,here\n",
		"DE89 3704 0044 0532 0130 00,there,NL91ABNA0417164300,here,50,,1,,here\n",
	} {
		if a := askedAbout(t, r, requestHeader+row)[0]; !a.Known || a.Booked != 50 {
			t.Errorf("%s%+v", row, a)
		}
	}
}

func TestReadRequestRejectsInvalidFile(t *testing.T) {
	t.Parallel()
	const row = "T3,there,H3,here,6000,,1,2026-11-11,here\n"
	const good, third = requestHeader + row, "request.csv:3: "
	amount := func(text string) string { return good + "T1,there,H1,here," + text + ",,1,,here\n" }
	r := requestSample(t)
	for name, c := range map[string]struct{ text, want string }{
		"for another bank": {good + "T1,there,Y1,yonder,5,,1,,here\n", third},
		"our own request":  {good + requestT3, third},
		"rounded id":       {good + "9.87654E+19,there,H1,here,5,,1,,here\n", third},
		"both sides own":   {good + "H1,here,H2,here,5,,1,,here\n", third},
		"no own id":        {good + "T1,there,,here,5,,1,,here\n", third},
		"no other id":      {good + "H1,here,,there,5,,1,,here\n", third},
		"no other bank":    {good + "T1,,H1,here,5,,1,,here\n", third},
		"cut within a row": {good + "T1,there,H1", third},
		"no amount":        {amount(""), third},
		"negative":         {amount("-5"), third},
		"NaN":              {amount("NaN"), third},
		"infinite":         {amount("Inf"), third},
		"huge":             {amount("1e18"), third},
		"beyond a float":   {amount("1e999"), third},
		"ambiguous":        {amount("1.000"), third},
		"escape sequence":  {amount("\x1b[2J"), third},
		"empty":            {"", "request.csv"},
		"header only":      {requestHeader, "request.csv"},
		"missing column":   {strings.Replace(good, "bank_source", "other", 1), "bank_source"},
		"the page":         {requestsOf(t, r, requestChoice, false, 71)["here-to-there.html"], "request.csv"},
		"over 8 MiB":       {good + strings.Repeat(row, 8<<20/len(row)), "request.csv"},
	} {
		list, err := r.Requests().ReadRequest(requestFile(t, "request.csv", c.text))
		refused := err != nil && list == nil
		if !refused || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%s: %d accounts and %q, want an error with %q", name, len(list), err, c.want)
		}
	}
}

// Totals from different months can coincide, so ReadRequest also returns the payment dates.
func TestAskedAboutAnotherMonth(t *testing.T) {
	t.Parallel()
	a := askedAbout(t, requestSample(t), requestHeader+"T3,there,H3,here,6000,,1,2026-12-11,here\n")[0]
	if a.ListedFrom != "2026-12-11" || a.BookedFrom != "2026-11-11" {
		t.Errorf("%+v", a)
	}
}

// Accounts whose bank is unknown may be at different banks, so each gets a separate request.
func TestRequestToUnknownBanks(t *testing.T) {
	t.Parallel()
	for _, bank := range []string{config.OutsideBank, "NOTPROVIDED"} {
		payments := strings.ReplaceAll("H1,here,F1,?,900,\nH1,here,F2,?,800,\nF1,?,H1,here,700,\n", "?", bank)
		r := requestResult(t, config.Parameters{}, "here", "H1,1\n", payments)
		files := requestsOf(t, r, requestTexts(t, r.ReportFiles(""))[store.CasesFile], true, 1)
		if len(files) != 4 {
			t.Errorf("%s: %d files", bank, len(files))
		}
		for path, text := range files {
			if strings.Contains(text, "F1") == strings.Contains(text, "F2") {
				t.Errorf("%s does not have one account", path)
			}
		}
	}
}

func TestRequestAboutAccountClearedEarlier(t *testing.T) {
	for month, want := range map[string]bool{"2026-10": true, "2026-11": false} {
		r, file := requestSample(t), ledger.File{Data: []byte("id,label,date\nH1,cleared," + month + "\n")}
		*r.Labels() = ledger.ReadJournal(file, ledger.JournalFormat{}).Labels(r.Ledger())
		if got := requestsOf(t, r, requestChoice, false, 71)["here-to-there.csv"]; strings.Contains(got, "H1") != want {
			t.Errorf("cleared for %s:\n%s", month, got)
		}
	}
}

func TestRequestCanBeFilledIn(t *testing.T) {
	page := requestsOf(t, requestSample(t), requestChoice, false, 71)["here-to-there.html"]
	if got := strings.Count(page, `contenteditable="true" spellcheck="false"`); got != 4 {
		t.Errorf("%d fields", got)
	}
}

func TestRequestFileNames(t *testing.T) {
	t.Parallel()
	const bulgarian = "Първа инвестиционна банка АД клон София Център"
	longest := strings.Repeat("я", 36) // with "here-to-", the longest escaped name that fits
	names := map[string]string{        // a pattern of the file name, by bank
		"there":                         `there`,
		"Bank A":                        `Bank\+A=\w{16}`,
		"BANK A":                        `BANK\+A=\w{16}`,
		"Bank/Ä":                        `Bank%2F%C3%84`,
		"Bank/ä":                        `Bank%2F%C3%A4`,
		longest:                         `(%D1%8F){36}`,
		longest + "a":                   longest + `a=\w{16}`,
		bulgarian:                       `Първа\+инвестиционна\+.*Център=\w{16}`,
		strings.Repeat("銀", 99) + "1":   `銀+=\w{16}`,
		strings.Repeat("銀", 99) + "2":   `銀+=\w{16}`,
		"a" + strings.Repeat("𠀀", 99):   `a𠀀+=\w{16}`,
		"a" + strings.Repeat("/:*", 33): `a\+=\w{16}`,
	}
	payments, cases := "", requestCases+"1,alert,H1,here,false\n"
	for bank := range names {
		payments += "T1," + bank + ",H1,here,100,2026-11-02\n"
		cases += "1,payer,T1," + bank + ",true\n"
	}
	r := requestResult(t, config.Parameters{}, "here", requestScores, payments)
	for _, sender := range []string{"here", strings.Repeat("h", schema.MaxName)} {
		r.Run.Bank = sender
		files, err := requestByNumber(r, requestFile(t, store.CasesFile, cases), []int{1}, false)
		if err != nil {
			t.Fatal(err)
		}
		if err := (disk.Output{Dir: t.TempDir(), New: true}).Write(files...); err != nil {
			t.Fatal(err)
		}
		folded := make(map[string]bool)
		for path, text := range requestTexts(t, files) {
			folded[strings.ToLower(path)] = true
			bank := strings.TrimSpace(text[strings.LastIndex(text, ",")+1:])
			pattern := "^here-to-" + names[bank] + `\.csv$`
			if sender == "here" && filepath.Ext(path) == ".csv" && !regexp.MustCompile(pattern).MatchString(path) {
				t.Errorf("the request to %s is named %s", bank, path)
			}
		}
		if len(folded) != 2*len(names) {
			t.Errorf("%d distinct names, want %d", len(folded), 2*len(names))
		}
	}
}
