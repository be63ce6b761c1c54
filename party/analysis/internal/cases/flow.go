package cases

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Flow is a sum of payments. For a flow between two accounts, From is the payer and To the payee;
// an unidentified account is the zero Endpoint. For own funds, such as cash deposits, From equals
// To.
type Flow struct {
	From, To ledger.Endpoint
	Amount   float64
	Count    int      // number of payments
	Kinds    []string // distinct payment kinds, sorted
	When     Span

	from, to uint32 // indices into the Endpoints of [ledger.Payments]
}

// OwnFunds reports whether the money entered the account without a payer, as in a cash deposit.
func (f Flow) OwnFunds() bool { return f.From == f.To && f.From != ledger.Endpoint{} }

// Withdrawal reports whether the money was paid out in cash.
func (f Flow) Withdrawal() bool {
	return f.To == ledger.Endpoint{} && len(f.Kinds) > 0 && strings.EqualFold(f.Kinds[0], ledger.Withdrawal)
}

// Add adds the payments of another flow.
func (f *Flow) Add(o Flow) {
	f.Amount = roundAmount(f.Amount + o.Amount)
	f.Count += o.Count
	f.When = f.When.join(o.When)
	for _, kind := range o.Kinds {
		if at, found := slices.BinarySearch(f.Kinds, kind); !found {
			f.Kinds = slices.Insert(slices.Clip(f.Kinds), at, kind)
		}
	}
}

// Span is the interval from the first to the last of a set of payments, in the finest time unit
// available.
type Span struct {
	unit        unit
	first, last float64
}

type unit uint8

const (
	unknown unit = iota
	period
	day
	date
)

// join returns the span covering s and o. Units cannot be converted, so if they differ it returns
// the span with the more precise unit.
func (s Span) join(o Span) Span {
	switch {
	case s.unit > o.unit:
		return s
	case s.unit < o.unit:
		return o
	}
	return Span{s.unit, min(s.first, o.first), max(s.last, o.last)}
}

// Before reports whether s ends before o begins. It is false if their times cannot be compared.
func (s Span) Before(o Span) bool { return s.unit == o.unit && s.last < o.first }

// First returns the time of the first payment, such as "2026-11-03", "day 12" or "period 0". It is
// empty if the data have no times.
func (s Span) First() string { return s.unit.format(s.first) }

// Last returns the time of the last payment, formatted like [Span.First].
func (s Span) Last() string { return s.unit.format(s.last) }

func (s Span) String() string {
	switch {
	case s.first == s.last:
		return s.First()
	case s.unit == date:
		return s.First() + " to " + s.Last()
	}
	return fmt.Sprintf("%ss %v to %v", s.unit.name(), s.first, s.last)
}

func (u unit) name() string { return [...]string{period: "period", day: "day"}[u] }

func (u unit) format(at float64) string {
	switch u {
	case unknown:
		return ""
	case date:
		return ledger.Date(at).String()
	}
	return u.name() + " " + strconv.FormatFloat(at, 'f', -1, 64)
}

// spanOf returns the time of row, using its date if known and otherwise its day number. If it has
// neither and periods is true, its period number is used.
func spanOf(row ledger.Payment, periods bool) Span {
	switch {
	case row.Date != 0:
		return Span{date, float64(row.Date), float64(row.Date)}
	case !math.IsNaN(row.Day):
		return Span{day, math.Floor(row.Day), math.Floor(row.Day)}
	case periods:
		return Span{period, float64(row.Period), float64(row.Period)}
	}
	return Span{}
}

// Single converts one payment row to a Flow. periods indicates that the data spans several periods,
// so the row's period can serve as its time.
func Single(p *ledger.Payments, row ledger.Payment, periods bool) Flow {
	f := Flow{From: p.Endpoints[row.From], To: p.Endpoints[row.To], Amount: row.Amount, Count: int(row.Count),
		When: spanOf(row, periods)}
	if row.Kind != 0 {
		f.Kinds = p.Kinds[row.Kind : row.Kind+1]
	}
	return f
}

// Flows returns the flows to and from account, largest first. account is an index into the ledger's
// accounts.
func Flows(p *ledger.Payments, account int) []Flow {
	return flows(p, func(number uint32) bool { return int(number) == account })
}

// flows groups payments by payer and payee and returns the sums, largest first. It includes a
// payment if either account satisfies wanted.
func flows(p *ledger.Payments, wanted func(uint32) bool) []Flow {
	var periods atomic.Bool
	rows := parallel.Map(len(p.List), 1<<14, func(from, to int) (indices []uint32) {
		for i := from; i < to; i++ {
			row := &p.List[i]
			if row.Period > 0 && !periods.Load() {
				periods.Store(true)
			}
			if wanted(row.From) || wanted(row.To) {
				indices = append(indices, uint32(i))
			}
		}
		return indices
	})
	var list []Flow
	type key struct {
		from, to uint32
		cash     bool // withdrawals are kept apart from payments to unnamed accounts
	}
	places := make(map[key]int)
	for _, i := range slices.Concat(rows...) {
		row := p.List[i]
		k := key{row.From, row.To, row.To == p.Nobody() && strings.EqualFold(p.Kinds[row.Kind], ledger.Withdrawal)}
		at, found := places[k]
		if !found {
			at, places[k] = len(list), len(list)
			list = append(list, Flow{From: p.Endpoints[row.From], To: p.Endpoints[row.To], from: row.From, to: row.To})
		}
		list[at].Add(Single(p, row, periods.Load()))
	}
	parallel.Sort(list, func(a, b Flow) int {
		return cmp.Or(cmp.Compare(b.Amount, a.Amount), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to),
			slices.Compare(a.Kinds, b.Kinds))
	})
	return list
}

// roundAmount rounds sum to four decimals, the precision of amounts, so that totals do not depend
// on row order.
func roundAmount(sum float64) float64 { return math.Round(sum*1e4) / 1e4 }
