package analysis

import (
	"cmp"
	"maps"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// Listings ties outcomes to the alerts that a bank's monthly reports have listed. A report's
// statuses, [Report.Earned] and the training of "riskprop monthly" all use it.
type Listings struct {
	byMonth map[string]listing // keyed by normalized id; Listed is nil if the month's alerts are unknown
	months  []string           // the keys of byMonth, latest first
}

// ReadListings reads the listings of the bank's reports. It also looks in the data folders of
// months, whose results may be lost.
func ReadListings(bank store.Bank, months []store.Month) Listings {
	runs, _ := store.AllRuns(bank.Scores) // the folder may not exist before the first run
	var stored []storedRun
	for _, run := range runs {
		if isOwn(run, bank.Name) {
			stored = append(stored, readStoredRun(run))
		}
	}
	data := make(map[string]string)
	for _, month := range months {
		data[string(month)] = bank.DataDir(month)
	}
	return newListings(stored, data)
}

// newListings merges the listings of runs by month. data has the data folders of some months.
func newListings(runs []storedRun, data map[string]string) Listings {
	reports := make(map[string][]storedRun)
	for _, s := range runs {
		if !s.written || s.month() == "" {
			continue
		}
		reports[s.month()] = append(reports[s.month()], s)
		dir := data[s.month()]
		if dir == "" && s.Listed == nil {
			dir, _ = DataFolder(s.run.Dir) // without the folder, there is no spare
		}
		data[s.month()] = dir
	}
	all := Listings{byMonth: make(map[string]listing), months: slices.Sorted(maps.Keys(data))}
	slices.Reverse(all.months)
	for month, dir := range data {
		all.byMonth[month] = mergeListings(reports[month], readSpare(dir), ledger.NormalizeID)
	}
	return all
}

// Has reports whether any month has listed account id as an alert.
func (all Listings) Has(id string) bool {
	return slices.ContainsFunc(all.months, func(m string) bool { return all.byMonth[m].lists(ledger.NormalizeID(id)) })
}

// TiedOutcome is an outcome together with the alert that it belongs to.
type TiedOutcome struct {
	ledger.Outcome
	Alert string // month of the alert, or "" if the outcome belongs to none
}

func untied(outcomes []ledger.Outcome) (list []TiedOutcome) {
	for _, o := range outcomes {
		list = append(list, TiedOutcome{Outcome: o})
	}
	return list
}

// AlertMonth returns the month for which o counts: that of its alert, or else that of its date.
func (o TiedOutcome) AlertMonth() string { return cmp.Or(o.Alert, o.Month()) }

// Tie returns the outcomes of account id, in the order of labels.History.
//
// An outcome that is dated in a month which had already listed the account belongs to that month's
// alert. Any other belongs to the latest alert before its month that was listed and still open when
// the outcome was added. Thus the date may be that of the decision. A report also belongs to an
// alert that a clearance with the same date has closed.
func (all Listings) Tie(labels ledger.Labels, id string) []TiedOutcome {
	id = ledger.NormalizeID(id)
	outcomes := labels.History[id]
	tied := untied(outcomes)
	var order []int // indices of outcomes, in the order in which they were added
	for i := range outcomes {
		order = append(order, i)
	}
	if labels.Layout.Export { // its rows have no order, but an alert precedes the decisions on it
		slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(outcomes[i].Date, outcomes[k].Date) })
	}
	isNew, isOpen := make(map[string][]bool), make(map[string]bool)
	for month, l := range all.byMonth {
		if l.hasBefore(id) {
			isNew[month] = addedSince(l.Before[id], outcomes)
			isOpen[month] = !isReported(untied(l.Before[id]))
		}
	}
	for _, i := range order {
		o := &tied[i]
		closes := func(month string) bool {
			clearance := TiedOutcome{Outcome: ledger.Outcome{Date: o.Date}, Alert: month}
			revises := o.Reported && slices.Contains(tied, clearance)
			return (isOpen[month] || revises) && isNew[month][i] && (o.Date == 0 || month < o.Month())
		}
		if added := isNew[o.Month()]; added != nil && added[i] {
			o.Alert = o.Month()
		} else if at := slices.IndexFunc(all.months, closes); at >= 0 && !all.mayHaveListed(id, o.Outcome) {
			o.Alert = all.months[at]
		}
		isOpen[o.Alert] = false
	}
	return tied
}

// tiedStatuses returns r.labels.Outcomes, in which each alert that has an outcome of its own has
// the status that it would have if all outcomes were dated in the months of their alerts.
func (r *Report) tiedStatuses() map[string]string {
	statuses := maps.Clone(r.labels.Outcomes)
	for id := range r.history.listings.byMonth[r.month()].Before {
		all := r.history.listings.Tie(r.labels, id)
		own := without(all, func(o TiedOutcome) bool { return o.Alert != r.month() })
		isUndated := func(o TiedOutcome) bool { return o.Month() == "" }
		switch {
		case len(own) == 0:
		case slices.ContainsFunc(all, isUndated): // the order of the lines decides, and not their dates
		case len(own) > len(clearances(own)), isReported(all):
			statuses[r.spelling(id)] = ledger.Reported
		default:
			statuses[r.spelling(id)] = ledger.Cleared
		}
	}
	return statuses
}

// mayHaveListed reports whether the month of o's date may have listed account id before o was
// added, although its listing does not show that.
func (all Listings) mayHaveListed(id string, o ledger.Outcome) bool {
	l, reported := all.byMonth[o.Month()]
	return o.OnPage || (reported && l.Listed == nil) || (l.lists(id) && !l.hasBefore(id))
}

// addedSince reports for each of outcomes whether it was added after the earlier ones. Dates cannot
// tell, since they may refer to the payments.
func addedSince(earlier, outcomes []ledger.Outcome) []bool {
	unmatched := make(map[ledger.Outcome]int)
	for _, o := range earlier {
		unmatched[o]++
	}
	added := make([]bool, len(outcomes))
	for i, o := range outcomes {
		added[i] = unmatched[o] <= 0
		unmatched[o]--
	}
	return added
}

// isReported reports whether outcomes give an account the status "reported".
func isReported(outcomes []TiedOutcome) bool {
	var last TiedOutcome
	for _, o := range outcomes {
		if o.AlertMonth() > last.AlertMonth() || (o.AlertMonth() == last.AlertMonth() && o.Reported) {
			last = o
		}
	}
	return last.Reported
}
