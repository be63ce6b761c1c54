package ledger

// This file checks a ledger against a session's terms. Its messages contain no account ids.

import (
	"fmt"
	"maps"
	"slices"

	"riskprop/party/ledger/warning"
)

// month is a calendar month encoded as YYYYMM, or 0 if unknown or invalid.
type month uint32

func (m month) String() string { return fmt.Sprintf("%04d-%02d", m/100, m%100) }

// name is like String, but returns "" for an unknown month.
func (m month) name() string {
	if m == 0 {
		return ""
	}
	return m.String()
}

// Month returns the month of the transactions, such as 2026-11, or "" if too few have valid dates.
// See [Ledger.CheckMonth] for how it is chosen.
func (l *Ledger) Month() string { return l.month().name() }

// monthOf returns the month of a date in ISO form.
func monthOf(date string) month { return month(parseDate(date) / 100) }

// parseMonth parses text as YYYY-MM, returning 0 if it is invalid.
func parseMonth(text string) month {
	if len(text) != len("2026-11") {
		return 0
	}
	return monthOf(text + "-01")
}

// CheckMonth returns an error if covers is a month, such as 2026-11, and the transactions belong to
// a different one. To find their month, it ignores months with at most half as many rows as the
// busiest one, and takes the latest of the rest. Earlier months and a few stray rows thus do not
// matter. The check passes if there are no dates, or too few valid ones; see
// [Ledger.SessionWarnings].
func (l *Ledger) CheckMonth(covers string) error {
	found := l.month()
	wanted := parseMonth(covers)
	if wanted == 0 || found == 0 || found == wanted {
		return nil
	}
	return fmt.Errorf("%s has %d rows dated %s, and %d dated %s, which the session covers: use that month's files; "+
		"if prepare wrote these, check --month, or time.start and time.end in the mapping",
		l.datedFile, l.months[found], found, l.months[wanted], wanted)
}

// month returns the month of the transactions, as [Ledger.CheckMonth] defines it.
func (l *Ledger) month() month {
	var found month
	var most int
	for _, m := range slices.Sorted(maps.Keys(l.months)) {
		most = max(most, l.months[m])
		if 2*l.months[m] > most {
			found = m
		}
	}
	return found
}

// SessionWarnings returns warnings about using l in a session for the given month. It warns about
// unreadable dates, a minimum amount that excludes most edges, and [Ledger.Isolation]. With
// [Rules.Reconcile], it also warns about ids formatted as numbers, such as 4100123.0. None of
// the warnings is private.
func (l *Ledger) SessionWarnings(covers string) warning.List {
	list := slices.Clone(l.idWarnings)
	if l.isolation != "" {
		list = append(list, warning.New(warning.Misfit, "%s", l.isolation))
	}
	if rows := l.months[0]; rows > 0 && parseMonth(covers) != 0 {
		list = append(list, warning.In(warning.Misfit, l.datedFile, "the dates of %d rows cannot be compared with "+
			"%s, which the session covers: use the format YYYY-MM-DD", rows, covers))
	}
	if l.mostlySmall() {
		list = append(list, warning.New(warning.Misfit, "min_amount is %s and excludes most edges between accounts "+
			"(%d): check that it is in the currency unit of the data", l.Rules.MinAmount, l.Counts.Small))
	}
	return list
}

// mostlySmall reports whether [Rules.MinAmount] excludes most edges between accounts.
func (l *Ledger) mostlySmall() bool {
	excess := l.Counts.Small
	for i := 0; i < l.Len() && excess > 0; i++ {
		if e := l.Entry(i); !e.LeftOut && e.joinsAccounts() {
			excess--
		}
	}
	return excess > 0
}
