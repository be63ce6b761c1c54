package convert

// maxKinds is the largest number of kinds of transactions.
const maxKinds = 10_000

// kind is a kind of transaction.
type kind struct {
	name                      string
	suspect                   bool // its name suggests a reversal, and the mapping marks none
	cashIn, cashOut           bool
	withoutPayer, takenAsCash int // rows without a payer that count as income, and as cash for want of cash.in
}

// kindTable numbers the kinds of transactions. Kind 0 has no name.
type kindTable struct {
	list    []kind
	indices map[kind]uint16 // by the kind without its counts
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
