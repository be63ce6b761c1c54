package ledger

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Rescore returns the ledger's accounts file with other values in the column risk_score, given in
// the order of Accounts. The result is plain CSV with the same rows, columns and ids; titles and
// totals are left out.
func (l *Ledger) Rescore(accounts Input, scores []float64) ([]byte, error) {
	if len(scores) != len(l.Accounts) {
		return nil, fmt.Errorf("%d scores for %d accounts", len(scores), len(l.Accounts))
	}
	t, err := open(accounts, []string{accountID: "id", accountScore: "risk_score"}, accountScore+1)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	w, spell := tabular.NewWriter(&text), l.speller()
	w.Write(t.reader.Header...)
	err = t.each(func() error {
		i, found := l.Index(spell(t.Text(accountID)))
		switch {
		case found:
			row := slices.Clone(t.Row)
			row[t.Field[accountScore]] = strings.TrimSuffix(strings.TrimRight(decimals(scores[i]), "0"), ".")
			w.Write(row...)
		case !tabular.IsPlaceholder(t.Text(accountID)):
			return t.errorf(accountID, "the ledger has no account %s: it was read from another file", Quote(t.Text(accountID)))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = w.Flush()
	return text.Bytes(), err
}
