package matching

import (
	"io"
	"path/filepath"
	"strconv"

	"riskprop/cmd/riskprop/internal/files"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// FileName is that of the list of edges to reconcile. It names accounts of other banks.
const FileName = "unmatched.csv"

// File returns unmatched.csv in a folder: the bank's edges that the peer does not list, or lists
// with another amount. Edges that only the peer lists are in the peer's file.
func File(folder string, l *ledger.Ledger, m ledger.Matching) files.File {
	reasons := map[ledger.Status]string{ledger.Unlisted: "only_here", ledger.AmountDiffers: "amounts_differ"}
	effects := map[ledger.Effect]string{ledger.Ignored: "ignored", ledger.Counted: "counted", ledger.Unconfirmed: "unconfirmed"}
	return files.File{Path: filepath.Join(folder, FileName), Text: func(to io.Writer) error {
		w := tabular.NewWriter(to)
		w.Write("id_source", "bank_source", "id_destination", "bank_destination", "amount", "period", "reason", "effect")
		for i, e := range l.Edges {
			if reason, listed := reasons[m.Status[i]]; listed && !e.LeftOut {
				w.Write(e.Source.ID, e.Source.Bank, e.Destination.ID, e.Destination.Bank,
					e.Amount.String(), strconv.Itoa(e.Period), reason, effects[l.Effect(m, i)])
			}
		}
		return w.Flush()
	}}
}
