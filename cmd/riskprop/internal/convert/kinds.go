package convert

// maxKinds is the maximum number of distinct transaction kinds.
const maxKinds = 10_000

// kind is a transaction type, such as a transfer or cash deposit.
type kind struct {
	name            string
	mayReverse      bool // the name may mean a reversal
	cashIn, cashOut bool
	// These fields count the period's rows.
	asIncome, asCash int // without a payer
	withoutAccount   int // cash rows without an account on the side that the kind implies
	debits           int // in a statement, if the kind is listed only as a deposit
}

// kindTable assigns indices to transaction kinds. Kind 0 is unnamed.
type kindTable struct {
	list    []kind
	indices map[kind]uint16 // maps a kind, with its counters set to 0, to its index in list
}

func newKindTable() *kindTable {
	return &kindTable{list: make([]kind, 1), indices: map[kind]uint16{{}: 0}}
}

// index returns the index of a kind, and adds the kind if it is new.
func (t *kindTable) index(k kind) uint16 {
	if _, there := t.indices[k]; !there {
		t.indices[k] = uint16(len(t.list))
		t.list = append(t.list, k)
	}
	return t.indices[k]
}
