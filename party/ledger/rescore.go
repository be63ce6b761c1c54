package ledger

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// RescoreSent returns a copy of the ledger's accounts file with the risk_score column replaced by
// sent, which is indexed like Accounts. If scores[i] is higher than sent[i], it goes in the
// private_score column, which is added if necessary and otherwise cleared. The result is plain CSV
// with the same columns and ids. Title, total and placeholder rows are omitted.
func (l *Ledger) RescoreSent(accounts Input, scores, sent []float64) ([]byte, error) {
	if len(scores) != len(l.Accounts) || len(sent) != len(scores) {
		return nil, fmt.Errorf("%d scores for %d accounts", min(len(scores), len(sent)), len(l.Accounts))
	}
	t, err := open(accounts, accountColumns()[:accountFunds], accountScore+1)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	w, spell := tabular.NewWriter(&text), l.speller()
	header, private := t.reader.Header, t.Field[accountPrivate]
	if private < 0 && !slices.Equal(scores, sent) {
		private = len(header)
		header = append(slices.Clip(header), t.Columns[accountPrivate])
	}
	w.Write(header...)
	row := make([]string, len(header))
	err = t.each(func() error {
		i, found := l.Index(t.Text(accountID))
		if !found {
			i, found = l.Index(spell(t.Text(accountID)))
		}
		switch {
		case found:
			copy(row, t.Row)
			row[t.Field[accountScore]] = formatTrimmed(sent[i])
			if scores[i] > sent[i] {
				row[private] = formatTrimmed(scores[i])
			} else if private >= 0 {
				row[private] = ""
			}
			w.Write(row...)
		case !tabular.IsPlaceholder(t.Text(accountID)):
			return t.errorf(accountID, "the ledger has no account %s: it was read from another file",
				Quote(t.Text(accountID)))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = w.Flush()
	return text.Bytes(), err
}

func formatTrimmed(score float64) string {
	return strings.TrimSuffix(strings.TrimRight(decimals(score), "0"), ".")
}
