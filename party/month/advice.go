package month

import (
	"fmt"
	"slices"

	"riskprop/schema"
)

// advise says for whom a month waits, and who must do what.
func (f *Fold) advise(v *View, now int64) {
	repeat := "riskprop invite --repeat " + v.Month
	if v.Phase.NeedsRepeat() {
		v.Action = "the operator can offer another run: " + repeat
		if v.HasLaterEdition() {
			v.Action = "a bank claims a later edition of the invitation: join the latest. Otherwise " + v.Action
		}
		return
	}
	allReady := v.OthersReady()
	edition := f.provenEdition(*v)
	missed := f.missed()
	for i := range v.Banks {
		b := &v.Banks[i]
		seat := f.Seat(v.Session, b.Name)
		switch {
		case v.Phase != PhaseWaiting && b.Edition > v.Edition && !f.terms.Owns(f.Last(b.Name).Session):
			v.Action = fmt.Sprintf("a bank claims edition %d of the invitation, with another run of this month: "+
				"if the operator has sent it, join it", b.Edition)
		case b.Standing == Absent && b.Edition != 0 && b.Edition < v.Edition && f.Last(b.Name).Terms != f.terms.Digest:
			b.Action = fmt.Sprintf("must join edition %d of the invitation, unless it has by now", v.Edition)
		case b.Standing == Absent && v.HasLaterEdition():
			v.Action = "a bank claims a later edition of the invitation: if the operator has sent it, join it"
		case b.Standing == Absent, v.Phase != PhaseWaiting && f.Last(b.Name).State == "":
		case v.Phase == PhaseDone && seat.Heads == 0:
			b.Action = "has not taken part: it must join the latest invitation"
		case v.Phase == PhaseDone && b.Standing != Done && b.Standing != Spent:
			b.Action = "must call riskprop monthly to get its results"
		case v.Phase == PhaseRunning && f.Last(b.Name).State == schema.MonthFailed:
			b.Action = action(Bank{Standing: Failed}, v.Edition)
		case v.Phase != PhaseWaiting:
		case seat.begun && seat.Differs && !f.terms.Retries:
			b.Action = "has begun the session on other terms"
			v.Action = "unless all banks join the invitation with those terms, the operator must run " + repeat
		case edition > v.Edition && b.Standing == Ahead:
		case edition > v.Edition:
			b.Action = mustJoin(edition)
		case missed.Has(i) && b.Standing.ready():
			b.Action = "is no longer heard" + ifEnded
		case f.mayPause(*v, *b, now):
			v.Action = pauseAction(*v)
		case b.Standing == Spent:
			b.Action = "says that max_runs allows it no further run: if so, the operator must run " + repeat
		case b.Standing == Starting && v.MayBegin() && v.Names(Running) != nil:
			b.Action = "has not begun yet" + ifEnded
		case allReady && (b.Standing == Ready || b.Standing == Noted):
			b.Action = "has not confirmed the start" + ifEnded
		case b.Standing == Behind && !f.terms.Owns(f.Last(b.Name).Session): // joining writes no event
			b.Action = fmt.Sprintf("has not announced this run: it must join edition %d if it has not yet, and call "+
				"riskprop monthly, or tell the operator if it has deleted the month's data", v.Edition)
		default:
			b.Action = action(*b, v.Edition)
		}
		b.Awaited = v.Phase == PhaseWaiting && b.Action != "" && b.Standing != Absent
	}
}

const ifEnded = ": if its call has ended, it must call riskprop monthly again"

// mayPause reports whether the protocol can explain that a bank is not ready, so that the member
// who ends attempts cannot have the others named for their pauses.
func (f *Fold) mayPause(v View, b Bank, now int64) bool {
	if len(v.Closed) > FreeAttempts {
		return b.Standing == Paused || f.Throttled(b.Name, now) && (b.Standing == Lapsed || b.Standing == Ready)
	}
	return b.Standing == Paused && v.Closed != nil && v.Names(Ready, Starting) == nil
}

func pauseAction(v View) string {
	if len(v.Closed) > FreeAttempts {
		return "after so many attempts, banks pause for up to four days before the next"
	}
	return "each bank must check the error of its last attempt, and call riskprop monthly again. " +
		"The pause ends when an export or the terms change, or after 12 hours to four days"
}

// provenEdition returns the latest edition that the reader has, or that more banks claim than may
// lie. So liars cannot make an honest bank appear to be behind.
func (f *Fold) provenEdition(v View) uint32 {
	var claims []uint32
	for _, bank := range v.Banks {
		if bank.Standing == Ahead {
			claims = append(claims, bank.Edition)
		}
	}
	if len(claims) <= f.terms.Threshold {
		return v.Edition
	}
	slices.Sort(claims)
	return claims[len(claims)-1-f.terms.Threshold]
}

func mustJoin(edition uint32) string {
	return fmt.Sprintf("must join edition %d of the invitation, unless it has by now, and call riskprop monthly",
		edition)
}

// action returns what a bank must do before an attempt can begin, or "".
func action(b Bank, edition uint32) string {
	switch b.Standing {
	case Silent:
		return "is not ready: it must call riskprop monthly, with its export, no open alarm and the latest invitation"
	case Checked:
		if b.Edition == 0 { // a note
			return "has made a dry run, or waits with release 0.3.0: it must end any such call, " +
				"and call riskprop monthly with a later release and the latest invitation"
		}
		return "has only made a dry run: it must call riskprop monthly"
	case Lapsed, Paused:
		return "is not ready for this attempt" + ifEnded
	case Stopped:
		return "is no longer waiting: it must call riskprop monthly again"
	case Behind:
		return mustJoin(edition)
	case Ahead:
		return fmt.Sprintf("claims edition %d of the invitation: if the operator has sent it, whoever has edition %d "+
			"must join", b.Edition, edition)
	case Differs:
		return "has other terms: whoever lacks the operator's latest invitation must join, and call riskprop monthly"
	case Export:
		return "must provide its export, and call riskprop monthly"
	case Alarm:
		return "must correct its export, or accept its alarms"
	case Failed:
		return "must fix the error that riskprop monthly has shown"
	}
	return ""
}
