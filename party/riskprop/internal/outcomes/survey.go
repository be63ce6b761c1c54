package outcomes

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Reported is an account that the bank has reported as suspicious. Withdrawn reports are excluded.
type Reported struct {
	ID      string
	Dates   []ledger.Date // one date per month in which the account was reported; 0 if undated
	Alert   string        // month of the alert that an undated report belongs to, if known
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

// Tied returns a copy of o for training, whose Reported are dated in the months of their alerts.
func (o *Snapshot) Tied(listings analysis.Listings) *Snapshot {
	labels := o.Journal.Select(new(ledger.Ledger), func(id string, reports []ledger.Event, _ ledger.Event) bool {
		return len(reports) > 0 && listings.Has(id)
	})
	tied := *o
	tied.Reported = slices.Clone(o.Reported)
	tied.Alerted = make(map[string]Reported)
	for i, account := range o.Reported {
		if outcomes := listings.Tie(labels, account.ID); outcomes != nil {
			tied.Reported[i] = account.redated(outcomes)
			tied.Alerted[account.ID] = *tied.Reported[i]
		}
	}
	tied.TrainingDigest = trainingDigest(tied.Reported)
	return &tied
}

// redated returns a copy of r with the reports among outcomes. An undated report stays undated.
func (r Reported) redated(outcomes []analysis.TiedOutcome) *Reported {
	r.Dates = nil
	for _, o := range outcomes {
		switch {
		case !o.Reported:
			continue
		case o.Date == 0:
			r.Alert = o.Alert
		case o.AlertMonth() != o.Month():
			o.Date = MiddleOf(o.Alert)
		}
		r.Dates = append(r.Dates, o.Date)
	}
	slices.Sort(r.Dates)
	r.Dates = slices.CompactFunc(r.Dates, func(a, b ledger.Date) bool { return a/100 == b/100 })
	return &r
}

// MiddleOf returns the date that represents a month such as 2026-11: its 15th day.
func MiddleOf(month string) ledger.Date {
	date, _ := strconv.Atoi(strings.Replace(month, "-", "", 1) + "15") // an invalid month yields no date
	return ledger.Date(date)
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
