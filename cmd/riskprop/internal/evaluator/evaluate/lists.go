package evaluate

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"riskprop/party/ledger"
)

// Names of the simple lists: baseline rankings that need neither a model nor propagation.
const (
	byScore          = "initial score"
	byIncome         = "income"
	byMemberIncome   = "income from members"
	bySpending       = "spending at members"
	byPayers         = "number of payers"
	byPayees         = "number of payees"
	byCounterparties = "number of counterparties"
)

func simpleLists() []string {
	return []string{byScore, byIncome, byMemberIncome, bySpending, byPayers, byPayees, byCounterparties}
}

// list returns the values by which the named ranking orders a bank's accounts. name is localModel
// or one of [simpleLists].
func (t *trial) list(name string, bank int) []float64 {
	if name == localModel {
		return t.model[bank].Scores
	}
	l := t.ledgers[bank]
	values := make([]float64, len(l.Accounts))
	if name == byScore {
		for i, a := range l.Accounts {
			values[i] = a.Score
		}
		return values
	}
	add := func(account ledger.Endpoint, x float64) {
		if account.Bank == l.Bank {
			i, _ := l.Index(account.ID)
			values[i] += x
		}
	}
	for _, e := range l.Edges {
		if name != byIncome && (e.FromOutside() || e.Source == e.Destination) {
			continue
		}
		switch name {
		case byIncome, byMemberIncome:
			add(e.Destination, e.Amount.Float())
		case bySpending:
			add(e.Source, e.Amount.Float())
		case byPayers:
			add(e.Destination, 1)
		case byPayees:
			add(e.Source, 1)
		case byCounterparties:
			add(e.Source, 1)
			add(e.Destination, 1)
		}
	}
	return values
}

// ranked returns ids sorted by descending value. Ties are broken pseudo-randomly, since simulators
// and banks may number their accounts by type.
func ranked(ids []string, values []float64) []string {
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(ids))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(values[b], values[a]) })
	ranking := make([]string, len(ids))
	for rank, i := range order {
		ranking[rank] = ids[i]
	}
	return ranking
}
