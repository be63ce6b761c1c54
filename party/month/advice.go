package month

import (
	"fmt"
	"slices"

	"riskprop/schema"
)

// advise says for whom a month waits, and who must do what.
func (f *Fold) advise(v *View) {
	repeat := "riskprop invite --repeat " + v.Month
	if v.Phase == PhaseSpent || v.Phase == PhaseExpired {
		v.Action = "the operator can offer another run: " + repeat
		return
	}
	allReady := v.OthersReady("")
	edition := f.provenEdition(*v)
	for i := range v.Banks {
		b := &v.Banks[i]
		seat := f.Seat(v.Session, b.Name)
		switch {
		case v.Phase != PhaseWaiting && f.Last(b.Name).State == "":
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
		case allReady && (b.Standing == Ready || b.Standing == Noted):
			b.Action = "has not confirmed the start: if its call has ended, it must call riskprop monthly again"
		default:
			b.Action = action(*b, v.Edition)
		}
		b.Awaited = v.Phase == PhaseWaiting && b.Action != ""
	}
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
	return fmt.Sprintf("must join edition %d of the invitation, and call riskprop monthly", edition)
}

// action returns what a bank must do before an attempt can begin, or "".
func action(b Bank, edition uint32) string {
	switch b.Standing {
	case Silent:
		return "is not ready: it must provide its export, clear any alarm, and call riskprop monthly"
	case Checked:
		return "has only made a dry run: it must call riskprop monthly"
	case Lapsed, Stopped:
		return "is no longer waiting: it must call riskprop monthly again"
	case Behind:
		return mustJoin(edition)
	case Ahead:
		return fmt.Sprintf("claims edition %d of the invitation: if the operator has sent it, whoever has edition %d "+
			"must join", b.Edition, edition)
	case Differs:
		return "has other terms: whoever lacks the operator's latest invitation must join, and call riskprop monthly"
	case Paused:
		return "waits for a corrected export at any bank, for other terms, or for the time of the next attempt"
	case Export:
		return "must provide its export"
	case Alarm:
		return "must correct its export, or accept its alarms"
	case Failed:
		return "must fix the error that riskprop monthly has shown"
	}
	return ""
}
