package logadmin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/riskprop"
)

// ForgetOptions holds the flags of the forget command.
type ForgetOptions struct {
	Config  string         `required:"" placeholder:"FILE" help:"Configuration of a member, the operator or the auditor."`
	Before  flags.Month    `placeholder:"MONTH" help:"The first month to keep, such as 2026-01."`
	Except  []flags.Month  `placeholder:"MONTH" help:"Also keep these months, this time only."`
	Hold    []flags.Month  `placeholder:"MONTH" help:"Keep these months until --lift, e.g. for a legal hold. Needs no --yes."`
	Lift    []flags.Month  `placeholder:"MONTH" help:"Lift the hold on these months."`
	Backups []flags.Folder `sep:"none" placeholder:"DIR" help:"Backup folder, as given to log backup --out (operator only)."`
	Yes     bool           `help:"Save the logs' heads and delete, instead of only listing. The auditor only saves the heads."`
	ui.Format
}

// Validate rejects missing or conflicting flags, and a --before that lies in the future.
func (o ForgetOptions) Validate() error {
	switch {
	case o.Before == "" && ((o.Yes && len(o.Hold)+len(o.Lift) == 0) || len(o.Except) > 0):
		return errors.New("missing flags: --before=MONTH (or use only --hold or --lift)")
	case slices.ContainsFunc(o.Hold, func(m flags.Month) bool { return slices.Contains(o.Lift, m) }):
		return errors.New("--hold and --lift name the same month: remove one")
	case len(o.Lift) > 0 && o.Before != "" && !o.Yes:
		return errors.New("a dry run cannot lift a hold: add --yes, or first run with --lift without --before")
	case string(o.Before) > currentMonth():
		return fmt.Errorf("--before %s includes a month that has not ended: use %s or earlier",
			o.Before, currentMonth())
	}
	return nil
}

func currentMonth() string { return dates.Month(time.Now()) }

// forgetReport is the JSON output of the forget command.
type forgetReport struct {
	Party  string   `json:"party"`
	DryRun bool     `json:"dry_run"`
	Held   []string `json:"held"`
	*riskprop.Erasure
	Logs  []logOutcome `json:"logs"`
	Error string       `json:"error,omitempty"`
}

// logOutcome describes how forget handled a log or, in a dry run, how it would.
type logOutcome struct {
	Log     string   `json:"log"`
	Result  string   `json:"result"`
	Month   string   `json:"month,omitempty"`   // retained month that prevents the log's deletion
	Awaited []string `json:"awaited,omitempty"` // current members that have not yet consented to deletion
	Left    []string `json:"left,omitempty"`    // former members whose consent is missing but not required
	Open    []string `json:"open,omitempty"`    // unfinished months, for which the auditor must save heads again
	Heads   string   `json:"heads,omitempty"`   // path of the saved heads file
	Bytes   int64    `json:"bytes,omitempty"`   // size of the log on each replica
	Backups []string `json:"backups,omitempty"`
}

// Values of logOutcome.Result.
const (
	outcomeKept     = "kept"
	outcomeMissing  = "missing"
	outcomeSaved    = "saved"
	outcomeReleased = "released"
	outcomeAwaited  = "awaited"
	outcomeRetired  = "retired"
	outcomeFailed   = "failed"
)

// forgetter holds the state of one invocation of the forget command.
type forgetter struct {
	*commandState
	ForgetOptions
	months config.Forgotten
	result forgetReport
}

// Run acts according to the party's role. A bank deletes its files for old months and releases
// those months' logs, that is, consents to their deletion. The operator deletes the released logs.
// The auditor saves the logs' heads and deletes nothing.
func (o ForgetOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	s, err := loadState(u, logger, o.Config)
	if err != nil {
		return err
	}
	defer func() { s.done() }()
	dryRun := !o.Yes && (o.Before != "" || len(o.Hold)+len(o.Lift) == 0)
	f := forgetter{commandState: s, ForgetOptions: o, months: config.Forgotten{Before: string(o.Before)},
		result: forgetReport{Party: s.party.Name, DryRun: dryRun, Held: []string{}, Logs: []logOutcome{}}}
	for _, month := range o.Except {
		f.months.Except = append(f.months.Except, string(month))
	}
	if err := f.run(ctx); err != nil {
		f.result.Error = err.Error()
		return errors.Join(err, u.Report(f.result))
	}
	switch {
	case o.Before == "" && len(f.result.Held) == 0:
		u.Say("No month is on hold. Add --before to list what can be deleted.")
	case o.Before == "":
	case f.result.Erasure == nil && len(f.result.Logs) == 0 && s.party.Logs(time.Now()) != nil:
		u.Say("No remaining log has a month before %s.", o.Before)
	case o.Yes:
	case f.isAuditor():
		u.Say("Nothing was changed. Add --yes to save the heads, which deletes nothing.")
	case o.Hold != nil:
		u.Say("Only the holds were changed. Add --yes to apply the changes above. This cannot be undone.")
	default:
		u.Say("Nothing was changed. Add --yes to apply the changes above. This cannot be undone.")
	}
	return u.Report(f.result)
}

func (s *commandState) isOperator() bool { return s.party.Name == s.consortium.Operator.Name }

func (s *commandState) isAuditor() bool {
	return !s.isOperator() && s.party.Data == "" && s.party.Scores == "" && !s.isMember(s.party.Name)
}

func (f *forgetter) run(ctx context.Context) error {
	switch {
	case f.Backups != nil && !f.isOperator():
		return fmt.Errorf("--backups is for the operator's backups of the log: %s must delete its own backups manually",
			f.party.Name)
	case f.Hold != nil && f.isAuditor():
		return fmt.Errorf("--hold has no effect for %s, where forget deletes nothing: "+
			"ask the banks and the operator to hold the month",
			f.party.Name)
	}
	if !f.result.DryRun || f.Hold != nil {
		unlock, err := f.party.Store().LockHolds()
		if err != nil {
			return fmt.Errorf("nothing was held, lifted or deleted: %w", err)
		}
		defer unlock()
	}
	changeErr := f.changeHolds()
	holds, err := f.party.Store().Holds()
	f.result.Held = append(f.result.Held, holds...)
	f.sayHolds()
	if err := errors.Join(changeErr, err); err != nil || f.Before == "" {
		return err
	}
	if f.party.Logs(time.Now()) == nil {
		f.Warn("%s does not take its logs from an invitation, so the log %s keeps all its months: "+
			"see riskprop log retire",
			f.file, f.party.Log)
	}
	f.warnOfExceptions()
	f.months.Except = append(f.months.Except, holds...)
	if f.isOperator() {
		return f.retireLogs(ctx)
	}
	if !f.isAuditor() {
		if err := f.erase(); err != nil {
			return err
		}
	}
	return f.releaseLogs(ctx)
}

// warnOfExceptions warns if an --except month looks mistyped or is not on hold. It also warns if
// this invocation would delete a month that an earlier one kept.
func (f *forgetter) warnOfExceptions() {
	for _, month := range f.months.Except {
		if month >= f.months.Before {
			f.Warn("--except %s is not before %s: check that you mean this month", month, f.Before)
		} else if !slices.Contains(f.result.Held, month) {
			f.Warn("--except %s applies only this time: use --hold to keep the month until --lift", month)
		}
		f.warnIfUninvited("--except", month)
	}
	earlier, _ := f.party.Forgotten() // at a bank, f.erase reports this error later
	for _, month := range earlier.Except {
		lifted := slices.Contains(f.Lift, flags.Month(month))
		if f.months.Has(month) && !slices.Contains(f.result.Held, month) && !lifted {
			f.Warn("%s was kept previously, but is not on hold or in --except now: --yes deletes it", month)
		}
	}
}

func (f *forgetter) warnIfUninvited(flag, month string) {
	if f.party.Invitation != nil && f.consortium.Invited(month) == nil {
		f.Warn("%s %s is not a month of the invitation: check that you mean this month", flag, month)
	}
}

func (f *forgetter) erase() (err error) {
	f.result.Erasure, err = riskprop.Forget(f.party, f.months, !f.Yes)
	if e := f.result.Erasure; e != nil {
		f.months = e.Forgotten
		f.sayErasure(e)
	}
	return err
}

// isMember reports whether a bank is a member in the current month.
func (s *commandState) isMember(name string) bool {
	members := s.consortium.Invited(currentMonth())
	return members != nil && slices.Contains(members.Roster().Names(), name)
}

// candidates returns the logs that may be deleted. It considers logs that start earlier than
// --before. Such a log qualifies if it was replaced or all its months are being forgotten;
// otherwise it is reported as kept.
func (f *forgetter) candidates() (logs []config.Log) {
	for _, log := range f.party.Logs(time.Now()) {
		switch kept := f.months.FirstKept(log.Months); {
		case log.From >= f.months.Before:
		case kept == "" || log.Replaced:
			logs = append(logs, log)
		default:
			f.add(logOutcome{Log: log.Name, Result: outcomeKept, Month: kept})
			if log.Until == "" {
				f.Say("  It stays in use until the operator starts a new log with riskprop invite --log.")
			}
		}
	}
	return logs
}

// eachLog calls step for each log, continuing after failures. It reports each outcome that has a
// non-empty Result.
func (f *forgetter) eachLog(ctx context.Context, logs []config.Log, step func(config.Log, *logOutcome) error) error {
	var errs []error
	for _, log := range logs {
		outcome := logOutcome{Log: log.Name}
		err := step(log, &outcome)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			outcome.Result = outcomeFailed
			errs = append(errs, fmt.Errorf("%s: %w", log.Name, err))
		}
		if outcome.Result != "" {
			f.add(outcome)
		}
	}
	return errors.Join(errs...)
}

func (f *forgetter) add(outcome logOutcome) {
	f.result.Logs = append(f.result.Logs, outcome)
	f.sayOutcome(outcome)
}
