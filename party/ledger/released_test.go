package ledger

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"riskprop/crypto/fixed"
)

// converted applies the documented migration to a file that releases up to 0.9.0 read as
// Windows-1252: it converts the text to UTF-8. They read it so only up to the first valid UTF-8.
func converted(text []byte) []byte {
	end := bytes.IndexFunc(text, func(c rune) bool { return c >= utf8.RuneSelf && c != utf8.RuneError })
	if end < 0 {
		end = len(text)
	}
	start, _ := charmap.Windows1252.NewDecoder().Bytes(text[:end]) // every byte decodes
	return append(start, text[end:]...)
}

// Stored runs and members that have not upgraded depend on these digests. The expected values come
// from release 0.2.0 and must never change.
func TestReleasedDigests(t *testing.T) {
	wages := []string{"wages"}
	for name, c := range map[string]struct {
		rules Rules
		want  string
	}{
		"4, reference": {Rules{}, "23 files, 8bd8c0d7184158ab"},
		"4":            {Rules{OwnFunds: true, Outside: true, LeaveOut: wages}, "23 files, f251cee8fcc4beac"},
		"5": {Rules{Reconcile: true, OwnFunds: true, Outside: true, LeaveOut: wages},
			"13 files, a156863d18dee895"},
		"5, neighbourhood": {Rules{Reconcile: true, Neighbourhood: true, MinAmount: fixed.Units(25_000)},
			"11 files, f3e6f53447a53b36"},
	} {
		for _, rules := range []Rules{c.rules, c.rules.Itemized().Compacted()} {
			random, all, accepted := rand.New(rand.NewPCG(37, 1)), sha256.New(), 0
			for seed := range 60 {
				transactions := File{"T.csv", converted(oddTransactions(random))}
				files := Files{File{"A.csv", []byte(batchAccounts)}, transactions, nil}
				if seed%2 == 0 {
					files.Margin = File{"M.csv", converted(oddTransactions(random))}
				}
				if l, err := files.Read(rules, "alice", banks); err == nil {
					fmt.Fprintln(all, seed, l.Digest())
					accepted++
				}
			}
			if got := fmt.Sprintf("%d files, %.8x", accepted, all.Sum(nil)); got != c.want {
				t.Errorf("protocol %s, itemized %v: got %q, want %q", name, rules.Itemize, got, c.want)
			}
		}
	}
}
