package convert

import (
	"cmp"
	"context"
	"os"

	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Suggest drafts a mapping as [sniff.SuggestMapping] does. If a kind's name may mean a reversal, it
// reads all rows with a first draft, to learn whether they mirror other payments.
func Suggest(ctx context.Context, files []string, bank, encoding string) (string, error) {
	draft, err := sniff.SuggestMapping(files, bank, encoding, func(first string) (mirrored []string) {
		mapping, err := config.ParseMap("draft", []byte(first))
		if err != nil { // the draft must be completed by hand, and the conversion will ask
			return nil
		}
		job := Job{Mapping: mapping, Bank: cmp.Or(bank, "own"), Log: silence{}} // statements need a bank
		n := newNetwork(job)
		for _, path := range files {
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() { // a pipe was read already
				_ = n.read(ctx, job, path, new(ledger.Problems), progress{show: func(string, int) {}})
			}
		}
		for kind, balance := range n.mirrors.balances(n.kinds.list, &n.journal.window) {
			if balance > 0 {
				mirrored = append(mirrored, n.kinds.list[kind].name)
			}
		}
		return mirrored
	})
	return draft, cmp.Or(err, context.Cause(ctx))
}

// silence is a [Logger] that discards its messages.
type silence struct{}

func (silence) Say(string, ...any)    {}
func (silence) Warn(string, ...any)   {}
func (silence) Detail(string, ...any) {}
