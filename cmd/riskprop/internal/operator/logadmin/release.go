package logadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/party/session"
	"riskprop/schema"
)

// releaseLogs saves the heads of each log that may be deleted. A member then records on that log
// that it consents to the deletion. The consent is itself a head, so it survives in the heads that
// the operator saves.
func (f *forgetter) releaseLogs(ctx context.Context) error {
	logs := f.candidates()
	if logs == nil {
		return nil
	}
	id, err := f.Hooks(f.logger).ReadIdentity(ctx, f.party)
	if err != nil {
		return err
	}
	defer id.Wipe()
	if id.Role == config.Member && !f.isMember(id.Name) {
		f.Say("%s is not a member this month, so its consent is not needed for any log.", id.Name)
		return nil
	}
	connected, done, err := client.Dial(ctx, f.party, id, f.logger)
	if err != nil {
		return fmt.Errorf("no log was released; run the same command again when the servers are reachable: %w", err)
	}
	defer done()
	live, err := client.OpenLogs(ctx, connected, logs)
	if err != nil {
		return err
	}
	return f.eachLog(ctx, logs, func(log config.Log, outcome *logOutcome) error {
		if live[log.Name] != nil {
			return f.release(ctx, id, live[log.Name], log, outcome)
		}
		saved, err := f.party.HasHeads(log.Name)
		if saved || log.Replaced {
			return err
		}
		if foreign := connected.Sibling(log.Name).CheckOwner(ctx); !errors.Is(foreign, jet.ErrOtherOwner) {
			outcome.Result = outcomeMissing
		} else if !logspec.Renamed(f.party, log.Name) {
			return foreign
		}
		return err
	})
}

func (f *forgetter) release(ctx context.Context, id *config.Identity, live *jet.Log, log config.Log,
	outcome *logOutcome,
) error {
	found, err := f.readFirstHeads(ctx, live, log.Name, []string{id.Name}, f.months)
	if err != nil || found.kept != "" {
		outcome.Result, outcome.Month = outcomeKept, found.kept
		return err
	}
	if f.isAuditor() { // for a bank, riskprop.Forget has already rejected unfinished months
		outcome.Open = logspec.OpenMonths(ctx, f.party.Invitation, log, live, time.Now())
	}
	if outcome.Open != nil {
		f.Warn("the log %s may still get a run of %s: save its heads again afterwards, before it is retired",
			log.Name, human.List(outcome.Open))
	}
	if err := f.saveHeads(ctx, live, outcome); err != nil {
		return err
	}
	outcome.Result = outcomeSaved
	writes := slices.Contains(log.Members, id.Name)
	if writes { // a replaced log has no streams for members that joined later
		writes, err = live.Answers(ctx, []string{id.Name})
	}
	if !writes {
		return err
	}
	outcome.Result = outcomeReleased
	f.warnOfKey(log.Name, found)
	if !f.Yes || found.consents[id.Name].Stands {
		return nil
	}
	_, note := consentTo(log.Name)
	slot, data, err := client.TypedNote(id, f.consortium.Invited(currentMonth()).Roster(), client.NoteSession(), note)
	if err != nil {
		return err
	}
	return live.Append(ctx, slot.Subject(), data)
}

func (f *forgetter) saveHeads(ctx context.Context, live *jet.Log, outcome *logOutcome) error {
	if f.Yes {
		if err := audit.SaveHeads(ctx, f.party, live, outcome.Log, f.Hooks(f.logger)); err != nil {
			return err
		}
	}
	outcome.Heads = f.party.Store().HeadsFile(outcome.Log)
	return nil
}

// warnOfKey warns that deleting the log also deletes the bank's share of a separately generated key.
func (s *commandState) warnOfKey(log string, found firstHeads) {
	if found.hasKey {
		s.Warn("the log %s contains a key generation: "+
			"the key share will be lost with the log unless saved with riskprop key export", log)
	}
}

// firstHeads summarizes a log's verified round 0 heads, for deciding whether the log may be
// deleted.
type firstHeads struct {
	consents session.Consents
	kept     string // a retained month that has a session on the log, or ""
	hasKey   bool   // the log contains a key generation
}

// readFirstHeads scans log to find which members consented to its deletion and which sessions the
// given banks joined. A session without a month is assigned to the month in which it began.
func (s *commandState) readFirstHeads(ctx context.Context, log bus.Log, name string, banks []string,
	months config.Forgotten,
) (found firstHeads, err error) {
	found.consents = make(session.Consents)
	catalogue := session.Catalogue{Log: log, Rosters: s.rosters(), Invitation: s.party.Invitation}
	err = catalogue.Each(ctx, func(e session.Entry) error {
		found.consents.Add(name, e)
		if len(e.Claimed().Parts) == 0 || !slices.Contains(banks, e.Slot.From) {
			return nil
		}
		if head, _ := e.Verified(); len(head.Parts) == 0 {
			return nil
		}
		found.hasKey = found.hasKey || e.Slot.Proto == schema.Keygen
		month, err := catalogue.Month(ctx, e)
		month = cmp.Or(month, dates.Month(e.Time))
		if !months.Has(month) {
			found.kept = month
		}
		return err
	})
	return found, err
}
