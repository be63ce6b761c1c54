package convert

import (
	"cmp"
	"slices"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/parallel"
)

// key identifies an account. An id is unique only within its bank.
type key struct {
	bank uint32
	id   string
}

// account holds an account's identity and incoming totals. It is kept small because accounts can
// outnumber payments.
type account struct {
	id string
	// cash is the sum of deposits and of own funds from a customer list. income is the sum of other
	// incoming payments.
	cash, income float64
	bank         uint32
	line         uint32 // input line of the first incoming payment, for reporting a missing score
}

// listed holds an account's values from a customer list.
type listed struct {
	score, funds string
	business     int32
	labelled     bool
}

// mention is a row's reference to an account, with its precomputed hash table entry.
type mention struct {
	key
	entry slot
}

// accountTable stores the accounts of all banks and assigns each an index.
type accountTable struct {
	known    *index            // finds accounts by bank and id; nil after freeze
	listed   map[uint32]listed // accounts that are in a customer list
	labelled map[uint32]bool   // accounts that have a positive label, directly or through a transaction
	business map[string]int32  // index of each line of business; 0 means unknown
	bankAt   []uint32          // each account's bank, packed for cache locality; set by freeze

	// Padding avoids false sharing: the list field is written while other goroutines read the
	// fields above.
	_    [64]byte
	list []account // accounts by index; index 0 means "no account"
}

func newAccountTable() *accountTable {
	return &accountTable{
		known: newIndex(), listed: make(map[uint32]listed), labelled: make(map[uint32]bool),
		business: map[string]int32{"": 0}, list: make([]account, 1),
	}
}

// insert adds an account, and returns its index.
func (t *accountTable) insert(a mention) uint32 {
	a.entry.account = uint32(len(t.list))
	if len(t.list) == cap(t.list) {
		t.list = parallel.Clone(t.list, 64+len(t.list)/3*4)
	}
	t.list = append(t.list, account{id: a.id, bank: a.bank})
	t.known.put(a.entry)
	return a.entry.account
}

// merge folds the duplicate entry at index from into the entry at index to. It marks the duplicate
// as unused by clearing its id.
func (t *accountTable) merge(from, to uint32) {
	a, b := &t.list[from], &t.list[to]
	a.id = ""
	b.cash += a.cash
	b.line = cmp.Or(b.line, a.line)
	if t.labelled[from] {
		t.labelled[to] = true
	}
	if l, there := t.listed[from]; there {
		t.listed[to] = l
		delete(t.listed, from)
	}
}

// all yields the accounts with their indices.
func (t *accountTable) all(yield func(uint32, account) bool) {
	for i, a := range t.list {
		if a.id != "" && !yield(uint32(i), a) {
			return
		}
	}
}

// isListed reports whether a customer list has account i.
func (t *accountTable) isListed(i uint32) bool {
	_, there := t.listed[i]
	return there
}

// place moves accounts from placeholder banks to their real banks. It finds the real bank in other
// rows with the same account or bank code. Accounts that it cannot move are treated as outside the
// consortium. It returns each account's new index, which changes if the account is merged with an
// existing one.
func (t *accountTable) place(banks *bankTable, payments []payment) []uint32 {
	learned := banks.learnCodes(t.list, payments)
	var members []uint32
	for i, name := range banks.names {
		if name == banks.own || banks.directory.isMember(name) {
			members = append(members, uint32(i))
		}
	}
	moved := make([]uint32, len(t.list))
	for i := 1; i < len(t.list); i++ {
		a := &t.list[i]
		moved[i] = uint32(i)
		if !banks.standIn[a.bank] {
			continue
		}
		candidates := learned[cell.BankCodeOf(a.id)]
		if len(candidates) != 1 {
			candidates = slices.DeleteFunc(slices.Clone(members), func(bank uint32) bool {
				return t.known.get(key{bank, a.id}) == 0
			})
		}
		if len(candidates) != 1 {
			continue
		}
		a.bank = candidates[0]
		if same := t.known.get(key{a.bank, a.id}); same != 0 {
			moved[i] = same
			t.merge(uint32(i), same)
		}
	}
	return moved
}

// freeze frees the large lookup index and fills bankAt. Accounts must not be added or moved
// afterwards.
func (t *accountTable) freeze() {
	t.known = nil
	t.bankAt = make([]uint32, len(t.list))
	parallel.Each(len(t.list), rangeSize, func(i int) { t.bankAt[i] = t.list[i].bank })
}

// involves reports whether p's payer or payee is at bank.
func (t *accountTable) involves(p payment, bank uint32) bool {
	return (p.destination > 0 && t.bankAt[p.destination] == bank) ||
		(p.source > 0 && t.bankAt[p.source] == bank)
}

// unlisted counts the accounts that are at one of the given banks but in no customer list, and
// returns the index of the first. If there are no lists, count is 0.
func (t *accountTable) unlisted(banks []uint32) (count int, first uint32) {
	for i, a := range t.all {
		if t.isListed(i) || len(t.listed) == 0 || !slices.Contains(banks, a.bank) {
			continue
		}
		count++
		if count == 1 {
			first = i
		}
	}
	return count, first
}

// count returns the number of accounts at bank and the number of payments involving it.
func (t *accountTable) count(bank uint32, all []payment) (accounts, payments int) {
	for _, a := range t.all {
		if a.bank == bank {
			accounts++
		}
	}
	for _, count := range parallel.Map(len(all), rangeSize, func(from, to int) (count int) {
		for _, p := range all[from:to] {
			if t.involves(p, bank) {
				count++
			}
		}
		return count
	}) {
		payments += count
	}
	return accounts, payments
}

// prefetchBatch is the number of payments to prefetch at a time.
const prefetchBatch = 128

// prefetch loads the account ids and banks of payments into the CPU cache. They are scattered in
// memory, and a tight loop lets the cache misses overlap. Returning sum stops the compiler from
// eliminating the loads.
//
//go:noinline
func (t *accountTable) prefetch(payments []payment) (sum byte) {
	for _, p := range payments {
		for _, account := range [...]uint32{p.source, p.destination} {
			if id := t.list[account].id; id != "" {
				sum += id[0] + id[len(id)-1] + byte(t.bankAt[account]+t.list[account].bank)
			}
		}
	}
	return sum
}
