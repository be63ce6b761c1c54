package month

import (
	"slices"

	"riskprop/schema"
)

// Absent returns the members that an attempt leaves out, and whether its roster is fixed. Where no
// bank can be spared, it always is.
func (f *Fold) Absent(session string) (absent schema.Members, fixed bool) {
	absent, fixed = f.rosters[session]
	return absent, fixed || f.terms.Spare == 0
}

// LeavesOut reports whether an attempt has a roster without a bank.
func (f *Fold) LeavesOut(session, bank string) bool {
	return f.rosters[session].Has(slices.Index(f.terms.Members, bank))
}

// proposal returns the members without which a bank would begin an attempt whose roster is open.
func (f *Fold) proposal(session, bank string) (absent schema.Members, valid bool) {
	if seat := f.Seat(session, bank); seat.begun { // as the command party does, with all members
		return 0, !seat.Differs
	}
	e := f.Last(bank)
	starts := e.State == schema.MonthStarting && e.Session == session && e.Terms == f.terms.Digest
	return e.Absent, starts && f.terms.Allows(e.Absent, e.Time)
}

// fixRoster fixes the roster that a bank has just proposed, if all its members have. No later record
// changes it, so a bank that arrives at this moment cannot split those that begin.
func (f *Fold) fixRoster(session, proposer string) {
	_, fixed := f.Absent(session)
	absent, valid := f.proposal(session, proposer)
	if fixed || !valid || f.Attempt(session).Closed() {
		return
	}
	for i, bank := range f.terms.Members {
		proposed, valid := f.proposal(session, bank)
		if !absent.Has(i) && (!valid || proposed != absent) {
			return
		}
	}
	f.rosters[session] = absent
}

// Scored reports whether more banks than may lie claim scores in the current attempt.
func (f *Fold) Scored(v View) bool { return len(v.Names(Sent, Done)) > f.terms.Threshold }

// recallAbsent finds the absent banks of an attempt that has come to its scores on other terms than
// the reader's, such as those before a later edition.
func (f *Fold) recallAbsent(v *View) {
	_, known := f.rosters[v.Session]
	spared := func(bank string) bool {
		seat := f.Seat(v.Session, bank)
		return seat.begun && seat.starting != nil && seat.starting.Absent != 0
	}
	if known || !f.Scored(*v) || !slices.ContainsFunc(f.terms.Members, spared) {
		return
	}
	for i, bank := range v.Banks {
		if f.Seat(v.Session, bank.Name).Heads == 0 {
			v.Banks[i].Standing = Absent
		}
	}
}
