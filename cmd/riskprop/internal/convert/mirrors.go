package convert

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/parallel"
)

// maxHashes limits the entries of a table that only serves to find faults.
const maxHashes = 1 << 20

// mirrors finds the kinds whose rows mostly mirror an earlier payment. It keeps the rows itself,
// since the journal adds up their amounts. Beyond maxHashes rows it keeps a sample, which has a
// payment exactly if it has the rows that mirror it.
type mirrors struct {
	mask uint64 // a row is sampled if hash&mask == 0
	rows []mirrorRow
}

type mirrorRow struct {
	hash      uint64 // of the amount and the two accounts, in either order
	day       cell.Day
	kind      uint16
	direction int8 // 1 or -1, by the order of the accounts; 2 or -2 if one is missing
	mustTurn  bool
}

// add records p. mustTurn says that it mirrors no payment with the same direction, as in a
// statement, where that is the other account's entry.
func (m *mirrors) add(p *payment, mustTurn bool) {
	key := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), p.pair())
	key = binary.LittleEndian.AppendUint64(key, uint64(p.amount))
	row := mirrorRow{hash: xxhash.Sum64(key), day: p.day, kind: p.kind} // unseeded, so that each run has the same sample
	row.direction = int8(cmp.Compare(p.source, p.destination))
	if p.source == 0 || p.destination == 0 {
		row.direction *= 2 // a field of its own would enlarge the row by half
	}
	row.mustTurn = mustTurn
	if m.rows == nil {
		m.rows = make([]mirrorRow, 0, maxHashes) // growing would copy the rows many times
	}
	if len(m.rows) == maxHashes && m.mask < math.MaxUint32 {
		m.mask = 2*m.mask + 1
		m.rows = slices.DeleteFunc(m.rows, func(r mirrorRow) bool { return r.hash&m.mask != 0 })
	}
	if row.hash&m.mask == 0 && len(m.rows) < maxHashes {
		m.rows = append(m.rows, row)
	}
}

// mirrors reports whether r sends back the amount of p, a payment with the same hash that is not
// later. If r's kind may mean a reversal, r may also lack an account, or keep the direction.
func (r mirrorRow) mirrors(p mirrorRow, kinds []kind) bool {
	sendsBack, lacksAccount := p.direction != r.direction, r.direction%2 == 0
	if kinds[r.kind].mayReverse {
		return p.kind != r.kind && (sendsBack || !r.mustTurn)
	}
	return p.kind != r.kind && sendsBack && !lacksAccount && !kinds[p.kind].mayReverse
}

// balances returns, for each kind, how many more of its rows in w mirror a payment than do not.
func (m *mirrors) balances(kinds []kind, w *window) []int {
	// A row with a unique hash mirrors nothing. Dropping most of them first makes the sort cheap.
	balances := make([]int, len(kinds))
	var once, twice [maxHashes]uint8 // bit sets of the positions that one row, and several rows, have
	position := func(r mirrorRow) (uint64, uint8) { return (r.hash >> 32) % maxHashes, 1 << (r.hash >> 61) }
	for _, r := range m.rows {
		at, bit := position(r)
		twice[at] |= once[at] & bit
		once[at] |= bit
	}
	m.rows = slices.DeleteFunc(m.rows, func(r mirrorRow) bool {
		at, bit := position(r)
		isUnique := twice[at]&bit == 0
		if isUnique && w.covers(r.day) {
			balances[r.kind]--
		}
		return isUnique
	})
	parallel.Sort(m.rows, func(a, b mirrorRow) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.day, b.day))
	})
	// firsts holds the earliest rows with the current hash. For each direction and value of
	// mayReverse, two kinds suffice, since one of them differs from any row's kind.
	var firsts []mirrorRow
	next := 0 // the first row that was not yet considered for firsts
	for i, r := range m.rows {
		if i > 0 && m.rows[i-1].hash != r.hash {
			firsts = firsts[:0]
		}
		for ; next < len(m.rows) && m.rows[next].hash == r.hash && m.rows[next].day <= r.day; next++ {
			p := m.rows[next]
			isAlike := func(f mirrorRow) bool {
				return f.direction == p.direction && kinds[f.kind].mayReverse == kinds[p.kind].mayReverse
			}
			at := slices.IndexFunc(firsts, isAlike)
			if at < 0 || (firsts[at].kind != p.kind && !slices.ContainsFunc(firsts[at+1:], isAlike)) {
				firsts = append(firsts, p)
			}
		}
		switch {
		case !w.covers(r.day):
		case slices.ContainsFunc(firsts, func(p mirrorRow) bool { return r.mirrors(p, kinds) }):
			balances[r.kind]++
		default:
			balances[r.kind]--
		}
	}
	return balances
}

// markMirroredKinds marks the values of the kind columns whose rows mostly mirror a payment.
func (n *network) markMirroredKinds() {
	balances := n.mirrors.balances(n.kinds.list, &n.journal.window)
	n.mirrors.rows = nil
	for _, l := range n.layouts {
		for _, c := range l.surveyed {
			for text, v := range c.byText {
				if kind := l.kindOf[text]; c.isKind && kind != 0 && balances[kind] > 0 {
					v.isMirrored = true
					v.isAccepted = c.accepts(text, cell.Reversed)
				}
			}
		}
	}
}
