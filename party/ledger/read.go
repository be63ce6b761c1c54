package ledger

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
	"riskprop/party/parallel"
)

// Columns of the accounts file.
const (
	accountID = iota
	accountScore
	accountPrivate
	accountFunds
)

func accountColumns() []string { return []string{"id", "risk_score", "private_score", "own_funds"} }

// Read reads the ledger of bank, which must be one of the members listed in banks. The package
// documentation describes the files. Read takes O(n log n) time and uses all processors. It needs
// memory proportional to the accounts and edges, plus a temporary 32 bytes per row. With
// [Rules.Reconcile], each file is parsed once. Otherwise Read tries strict CSV first, and starts
// again with a lenient parser if that fails.
func (f Files) Read(rules Rules, bank string, banks []string) (*Ledger, error) {
	return f.read(rules, bank, banks, firstBatch)
}

// read implements Read. batch is the size in bytes of the first concurrently parsed batch; 0
// disables batching.
func (f Files) read(rules Rules, bank string, banks []string, batch int) (*Ledger, error) {
	if !slices.Contains(banks, bank) {
		return nil, fmt.Errorf("bank %s is not among the participants: %s", Quote(bank), strings.Join(banks, ", "))
	}
	// Protocol 4 (Reconcile unset) tries strict CSV first and falls back to the lenient parser.
	openers := []opener{openStrict, open}
	if rules.Reconcile {
		openers = openers[1:]
	}
	var r *reader
	var err error
	for _, transactionsOpener := range openers {
		for _, accountsOpener := range openers {
			r = newReader(rules, bank, banks, batch)
			r.sinks = []sink{r.addEdge}
			if rules.Itemize {
				r.addList(true)
			}
			if err = r.readAccounts(f.Accounts, accountsOpener); err == nil {
				break
			}
		}
		if err != nil {
			return nil, err
		}
		if err = r.readTransactions(f.Transactions, transactionsOpener); err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	if rules.Reconcile && f.Margin != nil {
		if err := r.readMargin(f.Margin); err != nil {
			return nil, err
		}
	}
	return r.finish().inForm(rules.Compact), nil
}

// reader reads a bank's files. Each transaction row is parsed (parse.go), has its accounts numbered
// (admit), and is passed to the sinks (edges.go, list.go). Of these steps, only parsing runs
// concurrently (batch.go).
type reader struct {
	ledger    *Ledger
	names     []string            // names of the member banks
	members   map[string][]string // member names, keyed by tabular.Fold(name)
	banks     map[string]*bank    // banks seen so far, by name
	others    []*bank             // other banks that the rows name, in order of appearance
	endpoints []Endpoint          // by account number: the zero Endpoint, scored accounts, then all others
	inMargin  bool                // the margin file is being read, so known ids must keep their spelling
	batch     int                 // size in bytes of the first batch of rows parsed in parallel

	sinks      []sink
	rows       []link // rows collected by addEdge
	marginRows []link
	list       *paymentList // collects individual payments; may be nil

	currency       string          // currency shared by all amounts
	unscored       map[string]bool // ids of this bank's payers that have no score
	omitted        int             // number of transactions skipped for unscored payers
	unscoredSample string          // first unscored payer and its line, for the warning
}

// A sink consumes a valid row after its accounts have been numbered.
type sink func(t *table, w *row)

func newReader(rules Rules, own string, banks []string, batch int) *reader {
	r := &reader{ledger: &Ledger{Bank: own, Rules: rules}, names: banks, members: make(map[string][]string),
		banks:     map[string]*bank{own: {name: own, member: true}},
		endpoints: []Endpoint{{}}, batch: batch, unscored: make(map[string]bool)}
	for _, name := range banks {
		folded := tabular.Fold(name)
		r.members[folded] = append(r.members[folded], name)
	}
	for _, name := range rules.Absent {
		if !slices.Contains(banks, name) {
			r.banks[name] = &bank{name: name}
		}
	}
	return r
}

// isScored reports whether number identifies one of this bank's scored accounts.
func (r *reader) isScored(number uint32) bool {
	return 0 < number && int(number) <= len(r.ledger.Accounts)
}

// admit assigns s its account number, registering the bank and account if they are new. It warns
// about placeholder ids such as N/A, and about bank names and ids that look wrong.
func (r *reader) admit(t *table, s *side) {
	if s.placeholder {
		t.warn("a placeholder such as N/A is not an account: money from it counts as outside income, " +
			"and money to it is ignored")
	}
	if s.bank == nil || s.number != 0 {
		return
	}
	b := r.addBank(t, s.bank)
	if s.id != "" {
		s.number = r.number(t, b, s.id)
	}
}

// number returns the index of an account in endpoints, and adds it if it is new.
func (r *reader) number(t *table, bank *bank, id string) uint32 {
	number := bank.accounts.Get(id)
	if number == 0 && r.ledger.Rules.Reconcile {
		number = r.mergeTwin(bank, id)
	}
	if number == 0 {
		if r.inMargin {
			id = canonical(id)
		}
		// Copy id so that it does not keep the whole row in memory.
		id = strings.Clone(id)
		number = uint32(len(r.endpoints))
		bank.accounts.Add(id, number)
		r.endpoints = append(growIfFull(r.endpoints), Endpoint{bank.name, id})
		if bank.member {
			r.warnOfID(t, id)
		}
	}
	return number
}

// readAccounts reads the accounts file and passes any own funds to the sinks.
func (r *reader) readAccounts(f Input, open opener) error {
	l := r.ledger
	t, err := open(f, accountColumns(), accountScore+1)
	if err != nil {
		return err
	}
	// The text in a row_type column only keeps an account named Total from being skipped as a total.
	t.ignored = slices.DeleteFunc(t.ignored, func(name string) bool { return name == "row_type" })
	var lines idtable.Table
	err = eachParsed(t, r.batch, r.parseAccount, func(a *accountRow) error {
		if a.placeholder {
			t.warn("skipped, since a placeholder such as N/A is not an account")
		}
		if a.id == "" {
			return a.err
		}
		if err := cmp.Or(t.addID(accountID, a.id, &lines), a.err); err != nil {
			return err
		}
		number := r.number(t, r.banks[l.Bank], a.id)
		if other := r.endpoints[number].ID; other != a.id {
			return t.errorf(accountID, "%s and %s on line %d are treated as the same account: remove one, "+
				"or agree on distinct ids",
				Quote(a.id), Quote(other), lines.Get(other))
		}
		a.scores.ID = r.endpoints[number].ID
		l.Accounts = append(growIfFull(l.Accounts), a.scores)
		w := &a.funds
		if w.form != funds || w.err != nil {
			return w.err
		}
		account := side{number: number, own: true, scored: true, member: true}
		w.source, w.destination = account, account
		w.item = paymentFields{amount: w.amount, day: math.NaN(), count: 1, listed: true}
		r.add(t, w)
		return nil
	})
	l.warn(t.warnings()...)
	l.Accounts = slices.Clone(l.Accounts) // release spare capacity
	parallel.Sort(l.Accounts, func(a, b Account) int { return strings.Compare(a.ID, b.ID) })
	return err
}

// accountRow is a parsed row of the accounts file.
type accountRow struct {
	id          string // account id; empty if invalid or a placeholder
	placeholder bool
	scores      Account
	err         error // error from parsing the id or scores
	funds       row   // the account's own funds; zero if none
}

// parseAccount parses the current row into a and reports whether it is valid.
func (r *reader) parseAccount(t *table, a *accountRow) bool {
	*a = accountRow{placeholder: r.ledger.Rules.Reconcile && tabular.IsPlaceholder(t.Text(accountID))}
	if a.placeholder {
		return true
	}
	a.id, a.err = t.id(accountID)
	if a.err != nil {
		return false
	}
	if r.ledger.Rules.Reconcile {
		a.id = normalizeIBAN(a.id)
	}
	a.scores, a.err = t.initialScores()
	if a.err == nil && !t.isZero(accountFunds) {
		a.funds.form = funds
		a.funds.err = a.funds.parseAmount(t, accountFunds, "")
	}
	return a.err == nil && a.funds.err == nil
}

// initialScores parses the current row's scores into an Account with no ID.
func (t *table) initialScores() (Account, error) {
	sent, err := t.score(accountScore)
	if err != nil || t.isMissing(accountPrivate) {
		return Account{Score: sent}, err
	}
	whole, err := t.score(accountPrivate)
	if err == nil && whole < sent {
		err = t.errorf(accountPrivate,
			"found %s, which is below risk_score: enter the full score, or leave it empty",
			Quote(t.Text(accountPrivate)))
	}
	return Account{Score: sent}.Raised(whole), err
}

// readTransactions reads the transactions file and passes each row to the sinks.
func (r *reader) readTransactions(f Input, open opener) error {
	parse := r.parseTransaction
	if r.list != nil {
		open, parse = r.list.opener(open), r.list.parse
	}
	t, err := openTransactions(f, open)
	if err != nil {
		return err
	}
	l := r.ledger
	l.months = make(map[month]int)
	l.datedFile = t.Name
	err = r.each(t, parse, func(w *row) error {
		if err := cmp.Or(r.checkCurrency(t, w), w.err); err != nil {
			return err
		}
		if w.dated {
			l.months[w.month]++
		}
		r.admit(t, &w.destination)
		r.admit(t, &w.source)
		r.add(t, w)
		return nil
	})
	if err != nil {
		return err
	}
	l.warn(t.warnings()...)
	warn := func(format string, args ...any) { l.warn(warning.In(warning.Data, t.Name, format, args...)) }
	switch kinds := strings.Join(l.Rules.LeaveOut, ", "); {
	case len(l.Rules.LeaveOut) == 0:
	case !t.has(kind):
		warn("no kind column: only the other banks' data can identify the transactions that the session excludes (%s)",
			kinds)
	case l.Counts.LeftOut == 0 && len(r.rows) > 0:
		warn("no transaction is of a kind that the session excludes (%s): does this file use other names?",
			kinds)
	}
	if r.omitted > 0 {
		warn("transactions skipped because the payer has no score in the accounts file: %d (payers: %d), the first %s",
			r.omitted, len(r.unscored), r.unscoredSample)
	}
	l.Counts.Unscored = len(r.unscored)
	l.isolation = r.isolation()
	return nil
}

// checkCurrency returns an error if w's currency differs from that of earlier rows, since their
// amounts could not be summed.
func (r *reader) checkCurrency(t *table, w *row) error {
	if r.currency == "" {
		r.currency = strings.Clone(w.currency)
	}
	if w.currency != r.currency && (t.isStrict() || !strings.EqualFold(w.currency, r.currency)) {
		return t.errorf(currency, "found %s after %s: amounts in several currencies cannot be added up; "+
			"riskprop prepare converts them", Quote(w.currency), Quote(r.currency))
	}
	return nil
}

// add passes w to every sink.
func (r *reader) add(t *table, w *row) {
	if w.ambiguous {
		t.warn("a point before three digits is read as a decimal point: if it separates thousands, remove it")
	}
	if w.form == funds && !w.leftOut {
		r.ledger.Counts.OwnFunds++
	}
	for _, add := range r.sinks {
		add(t, w)
	}
}

// countUnscored records that a sink skipped w because its payer has no score.
func (r *reader) countUnscored(t *table, w *row) {
	id := r.endpoints[w.source.number].ID
	if r.omitted == 0 {
		r.unscoredSample = fmt.Sprintf("%s on line %d", Quote(id), t.idLine)
	}
	r.omitted++
	r.unscored[id] = true
}
