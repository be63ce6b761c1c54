package convert

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"hash/maphash"
	"math"
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/crypto/fixed"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// network is what the tables say, in as little memory as possible.
type network struct {
	described *config.Map // for what all tables share; the rest is in their layouts
	layouts   []*layout
	preset    string // the name of the mapping, if it is built in
	own       string // the one bank whose tables these are; empty: they are those of several
	dealt     int    // if the tables name no banks: the number of banks that accounts are dealt out to
	days      bool   // write a row for each day, with the columns day, count and date
	serial    bool   // see Options

	banks    []string          // names in the result
	bankOf   map[string]uint32 // by the name in the tables
	named    map[string]uint32 // by the name in the result
	bankAt   []uint32          // the banks of the accounts after settle, close together for the CPU cache
	known    *index            // by bank and id
	listed   map[uint32]listed // accounts that are in a table of accounts
	labelled map[uint32]bool   // accounts with a label, or with a transaction that has one
	business map[string]int32  // lines of business; 0: not known

	subaccounts bool // an id such as 41.1 shows that 41.0 may be one too

	directory directory
	coded     map[cell.BankCode]uint32 // banks by the code in their IBANs
	standIn   map[uint32]bool          // banks that stand for an unlisted code, or for none
	inferred  []string                 // codes that are taken for those of the own bank

	margin      []payment
	adjacent    []payment          // see separateAdjacent
	withdrawals []payment          // of cash, with days: they count in no score, and the report shows them
	reversalAt  map[booking]string // file and line
	kinds       []kind
	kindOf      map[kind]uint16 // without its counts

	window   window
	fileDay  cell.Day               // of all rows of the current file, if it has no column of times
	idle     bool                   // all payments are in the margin
	rates    map[string]config.Rate // by currency in upper case
	currency *string                // of the first payment, if there are no rates
	disputed bool                   // a header and a row have named two currencies
	repeats  repeats
	versions versions
	origins  map[uint64]*origin // by the checksum of a day
	hinted   string             // the first currency that only a path has named
	left     counts
	leftOut  LeftOut
	totals   totals
	records  map[string]*Record // by bank

	// Each row changes these, so they share no cache line with what forks read.
	accounts []account // the first one stands for no account
	payments []payment // by day; after finish, by period unless days is set
	exported cell.Span // the days of all rows
	counted  cell.Span // the days of those that count
	latest   string    // file and line of the last of these
}

// key is the key of an account: an id is unique only within its bank.
type key struct {
	bank uint32
	id   string
}

// account is an account with the money that came in. There can be more accounts than payments, so
// it is small.
type account struct {
	id           string
	cash, income float64 // paid in as cash, and by others
	bank         uint32
	line         uint32 // where it first receives money
}

// listed is what a table of accounts says.
type listed struct {
	score, funds string
	business     int32
	labelled     bool
}

func newNetwork(described *config.Map, own string, banks int) *network {
	n := &network{
		described: described, own: own, bankOf: make(map[string]uint32), named: make(map[string]uint32),
		layouts: layoutsIn(described), accounts: make([]account, 1), known: newIndex(), listed: make(map[uint32]listed),
		labelled: make(map[uint32]bool), origins: make(map[uint64]*origin),
		business: map[string]int32{"": 0}, kinds: make([]kind, 1), kindOf: map[kind]uint16{{}: 0},
		window: newWindow(described.Time), repeats: repeats{seed: maphash.MakeSeed()},
		versions:  versions{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}},
		directory: newDirectory(described, own), coded: make(map[cell.BankCode]uint32), standIn: make(map[uint32]bool),
		reversalAt: make(map[booking]string), rates: make(map[string]config.Rate), records: make(map[string]*Record),
	}
	for name, rate := range described.Rates {
		name = config.FoldValue(name)
		if other, twice := n.rates[name]; twice && other != rate {
			rate = 0 // only the exact spelling tells them apart
		}
		n.rates[name] = rate
	}
	if own == "" && !n.maps(columns.SourceBank) {
		n.dealt = banks
		for i := range banks {
			n.name(fmt.Sprintf("bank-%d", i+1))
		}
	}
	return n
}

// startFile prepares for a table of transactions.
func (n *network) startFile(name string) error {
	if n.window.InFileName == "" {
		return nil
	}
	var err error
	n.fileDay, err = n.window.ofFile(name)
	return err
}

// account returns the index of the account in two columns of the current row.
func (t *table) account(idColumn, bankColumn int) uint32 {
	k := key{id: t.id(idColumn)}
	if !t.blank(bankColumn) {
		k.bank = t.bankInColumn(bankColumn)
		return t.accountAt(k)
	}
	switch code := cell.BankCodeOf(k.id); {
	case t.own != "" && t.IsList:
		k.bank = t.ownBank()
	case code != cell.BankCode{} && (t.dealt == 0 || t.described.Banks != nil),
		t.text(bankColumn) != "", !t.IsList && t.has(columns.Account):
		k.bank = t.bankWithCode(code)
	case t.own != "":
		k.bank = t.ownBank()
	case t.dealt > 0:
		hash := fnv.New32a()
		_, _ = hash.Write([]byte(k.id)) // never fails
		k.bank = hash.Sum32() % uint32(t.dealt)
	default:
		t.fail(bankColumn, "the bank is missing")
	}
	return t.accountAt(k)
}

// accountAt returns the index of an account, and adds it if it is new.
func (t *table) accountAt(k key) uint32 {
	m := mention{k, t.known.entry(k, 0)}
	if t.forked {
		t.mentions = append(t.mentions, m)
		return firstMention + uint32(len(t.mentions)-1)
	}
	if i := t.known.find(m.entry).account; i != 0 || t.failed {
		return i
	}
	t.admit(&m)
	return t.insert(m)
}

// mention is an account that a row names, with its entry for the index.
type mention struct {
	key
	entry slot
}

// admit checks a new account, and readies it for insert.
func (t *table) admit(m *mention) {
	t.checkBank(m.key)
	t.checkID(m.id)
	m.id = strings.Clone(m.id) // or else it would keep the whole row
}

// insert adds an account, and returns its index.
func (n *network) insert(a mention) uint32 {
	a.entry.account = uint32(len(n.accounts))
	if len(n.accounts) == cap(n.accounts) {
		n.accounts = parallel.Clone(n.accounts, 64+len(n.accounts)/3*4)
	}
	n.accounts = append(n.accounts, account{id: a.id, bank: a.bank})
	n.known.put(a.entry)
	return a.entry.account
}

// keyOf returns the key of an account of the current row.
func (t *table) keyOf(account uint32) key {
	if account >= firstMention {
		return t.mentions[account-firstMention].key
	}
	return key{t.accounts[account].bank, t.accounts[account].id}
}

// merge moves what is known of an account to its other entry, and leaves the first without an id.
func (n *network) merge(from, to uint32) {
	a, b := &n.accounts[from], &n.accounts[to]
	a.id = ""
	b.cash += a.cash
	b.line = cmp.Or(b.line, a.line)
	if n.labelled[from] {
		n.labelled[to] = true
	}
	if l, there := n.listed[from]; there {
		n.listed[to] = l
		delete(n.listed, from)
	}
}

// all yields the accounts with their indices.
func (n *network) all(yield func(uint32, account) bool) {
	for i, a := range n.accounts {
		if a.id != "" && !yield(uint32(i), a) {
			return
		}
	}
}

// addAccount adds a row of a table of accounts. A joint account may have one for each holder.
func (t *table) addAccount() {
	i := t.account(columns.ListID, columns.ListBank)
	if t.failed {
		return
	}
	t.list.Add(t.Table)
	first, twice := t.listed[i]
	a, l := &t.accounts[i], listed{score: strings.Clone(t.text(columns.ListScore))}
	if t.has(columns.ListScore) {
		x, err := tabular.ParseScore(l.score)
		if err != nil || x < 0 || x > 1 {
			t.fail(columns.ListScore, "a score is from 0 to 1")
		}
		l.score = strings.Replace(l.score, ",", ".", 1)
		if _, err := fixed.ParseDecimal(l.score); err != nil || !cell.IsDigit(l.score[0]) {
			l.score = strconv.FormatFloat(math.Round(x*1e15)/1e15, 'f', -1, 64)
		}
	}
	if !t.blank(columns.ListFunds) {
		funds, negative := t.amount(columns.ListFunds)
		if negative {
			t.fail(columns.ListFunds, "own funds are not negative: write 0 for an overdraft")
		}
		if !twice {
			a.cash += funds.float()
		}
		l.funds = string(funds.append(nil))
	}
	business := t.clean(columns.ListBusiness)
	if _, there := t.business[business]; !there {
		t.business[strings.Clone(business)] = int32(len(t.business))
	}
	l.business = t.business[business]
	l.labelled = t.flag(columns.ListLabel, t.labelIn(columns.ListLabel))
	if twice && l != first {
		t.fail(columns.ListID, "this account is there twice, with different values: keep one row, or make them agree")
		return
	}
	t.joint = t.joint || twice
	if l.labelled {
		t.labelled[i] = true
	}
	t.listed[i] = l
}

// settle turns the rows that were read into net payments between accounts at known banks.
func (n *network) settle(problems *ledger.Problems) {
	if n.left.floats.count > 0 && !n.subaccounts {
		problems.Addf("%s: account ids were written as floating-point numbers, which lose zeros and digits: "+
			"export them as text (in pandas: dtype=str)", n.left.floats.first)
	}
	n.versions = versions{}
	n.left.twice = n.repeats.finish()
	n.findPadded()
	n.placeAccounts()
	n.known = nil // no longer needed, and large
	n.bankAt = make([]uint32, len(n.accounts))
	parallel.Each(len(n.accounts), rangeSize, func(i int) { n.bankAt[i] = n.accounts[i].bank })
	n.net()
	for _, p := range n.payments {
		switch a := &n.accounts[p.destination]; {
		case !n.window.covers(p.day):
		case p.source == 0 && p.flags&notCash == 0:
			a.cash += p.amount.float()
		default:
			a.income += p.amount.float()
		}
	}
	unmatched := n.left.unmatched
	unsaid := func(l *layout) bool { return l.used && l.Negative == "" && l.Reversals == nil }
	if slices.ContainsFunc(n.layouts, unsaid) && unmatched.count > 0 &&
		(!n.counted.Set || unmatched.count > max(2, n.totals.fates[fateRead].rows/10)) {
		problems.Addf("%s: negative amounts that reverse no payment: %d; "+
			"if this is a statement, map account and counterparty; "+
			"if a minus only marks outgoing payments, write negative: debit; or else negative: reversal",
			unmatched.first,
			unmatched.count)
	}
}
