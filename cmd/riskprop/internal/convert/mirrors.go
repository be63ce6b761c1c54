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
	direction int8 // 1 or -1, by the order of the accounts

	lacksAccount bool
	mustTurn     bool
}

// add records p. mustTurn says that it mirrors no payment with the same direction, as in a
// statement, where that is the other account's entry.
func (m *mirrors) add(p *payment, mustTurn bool) {
	key := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), p.pair())
	key = binary.LittleEndian.AppendUint64(key, uint64(p.amount))
	row := mirrorRow{hash: xxhash.Sum64(key), day: p.day, kind: p.kind} // unseeded, so that each run has the same sample
	row.direction = int8(cmp.Compare(p.source, p.destination))
	row.lacksAccount = p.source == 0 || p.destination == 0
	row.mustTurn = mustTurn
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
	sendsBack := p.direction != r.direction
	if kinds[r.kind].mayReverse {
		return p.kind != r.kind && (sendsBack || !r.mustTurn)
	}
	return p.kind != r.kind && sendsBack && !r.lacksAccount && !kinds[p.kind].mayReverse
}

// balances returns, for each kind, how many more of its rows in w mirror a payment than do not.
func (m *mirrors) balances(kinds []kind, w *window) []int {
	parallel.Sort(m.rows, func(a, b mirrorRow) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.day, b.day))
	})
	balances := make([]int, len(kinds))
	var firsts []mirrorRow // the earliest row of each kind and direction with the current hash
	next := 0              // the first row that was not yet considered for firsts
	for i, r := range m.rows {
		if i > 0 && m.rows[i-1].hash != r.hash {
			firsts = firsts[:0]
		}
		for ; next < len(m.rows) && m.rows[next].hash == r.hash && m.rows[next].day <= r.day; next++ {
			p := m.rows[next]
			isAlike := func(f mirrorRow) bool { return f.kind == p.kind && f.direction == p.direction }
			if !slices.ContainsFunc(firsts, isAlike) {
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
