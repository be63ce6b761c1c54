package outcomes

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Reported is an account that the bank has reported as suspicious. Withdrawn reports are excluded.
type Reported struct {
	ID      string
	Dates   []ledger.Date // one date per month in which the account was reported; 0 if undated
	outcome string
}

// scan summarizes a parsed labels file without matching its accounts against a ledger.
type scan struct {
	labels    ledger.Labels // diagnostics only; holds no accounts
	reported  []*Reported
	forgotten int // number of accounts reported only in months deleted with "riskprop forget"
}

func newScan(j *ledger.Journal, forgotten config.Forgotten) (s scan) {
	old := isForgotten(forgotten)
	s.labels = j.Select(new(ledger.Ledger), func(id string, reports []ledger.Event, status ledger.Event) bool {
		if len(reports) == 0 {
			return false
		}
		r := &Reported{ID: id}
		for _, report := range reports {
			r.Dates = append(r.Dates, report.Date)
		}
		if status.Meaning == ledger.Reported || status.Meaning == ledger.Cleared {
			r.outcome = status.Meaning
		}
		if !slices.ContainsFunc(r.Dates, func(date ledger.Date) bool { return !old(date) }) {
			s.forgotten++
		}
		s.reported = append(s.reported, r)
		return false
	})
	slices.SortFunc(s.reported, func(a, b *Reported) int { return strings.Compare(a.ID, b.ID) })
	return s
}

// trainingDigest hashes the dates and outcomes in reported, which must be sorted by ID. The
// encoding mimics fmt's output for two maps, to match digests stored by release 0.4.0. Changing the
// encoding would make months that are already prepared appear outdated.
func trainingDigest(reported []*Reported) string {
	hash := sha256.New()
	fmt.Fprint(hash, "map[")
	for i, r := range reported {
		fmt.Fprintf(hash, "%.*s%s:%v", min(i, 1), " ", r.ID, r.Dates)
	}
	fmt.Fprint(hash, "] map[")
	for i, r := range reported {
		fmt.Fprintf(hash, "%.*s%s:%s", min(i, 1), " ", r.ID, r.outcome)
	}
	fmt.Fprint(hash, "]")
	return fmt.Sprintf("%x", hash.Sum(nil))
}
