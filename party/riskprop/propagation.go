package riskprop

import (
	"context"
	"errors"
	"fmt"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/schema"
)

// propagate takes part in a propagation.
func (r *run) propagate(ctx context.Context, log bus.Log) error {
	readOnly, err := r.mayOnlyRead(ctx, log)
	if err != nil {
		return err
	}
	setup, err := r.setup(ctx, log)
	if err != nil {
		return err
	}
	digest := r.ledger.Digest()
	r.ledger = nil // let the ledger be garbage collected once the rounds no longer need it
	machine, err := propagate.NewMachine(setup, r.identity)
	setup.Ledger = nil
	if err != nil {
		return err
	}
	if setup.Key != nil {
		r.outcome.Key = fmt.Sprintf("%x", setup.KeyID)
	}
	if err := r.runNode(ctx, log, machine, readOnly); err != nil {
		m, unaccepted := propagate.Unaccepted(machine)
		if !unaccepted || !wasRefused(machine, err) {
			return err
		}
		r.reportMatching(setup.Manifest, m) // the error has the warning's advice
		r.writeUnmatched(setup.Manifest, digest, m)
		if setup.Manifest.FailOnMismatch {
			r.Notify(Info, "With mismatch: fail, any difference between two banks' payments ends a session. "+
				"Correct the exports or remove that key, and then start a new session.")
		}
		return withOwnRefusal(err, setup.Books.Check(setup.Manifest, m.Peers))
	}
	done := machine.Round().(*propagate.Done)
	r.reportMatching(setup.Manifest, done.Report.Matching)
	r.warnOfMatching(setup.Manifest)
	if done.Key != nil {
		r.outcome.setKey(done.Key)
	}
	if done.Err != nil {
		return fmt.Errorf("%w. The other members were not notified: see docs/troubleshooting.md", done.Err)
	}
	return r.finish(ctx, setup.Manifest, digest, done)
}

// wasRefused reports whether the session of m has ended with err because a member has refused to
// continue. Before protocol 6 an abort does not say, so it is taken for a refusal.
func wasRefused(m *party.Machine, err error) bool {
	if aborted, ok := errors.AsType[*party.Aborted](err); ok {
		return aborted.Code == string(party.VerdictRefused) || m.Protocol() < schema.Protocol6
	}
	return party.VerdictOf(err) == party.VerdictRefused
}

// withOwnRefusal adds this bank's objection to the books, if it has one, to err. The other bank of
// the pair may have refused first, and its abort names no remedy.
func withOwnRefusal(err, own error) error {
	aborted, _ := errors.AsType[*party.Aborted](err)
	refusal, _ := errors.AsType[*party.Refusal](own)
	switch {
	case aborted == nil || refusal == nil:
		return err
	case aborted.Reason == refusal.Reason: // %.0w wraps the abort without repeating the reason
		return fmt.Errorf("%.0w%s aborted the session, and this bank refuses it too: %v", err, aborted.By, own)
	}
	return fmt.Errorf("%w; %v", err, own)
}

// readLedger calls loadLedger and warns about problems in the data.
func (r *run) readLedger(rules ledger.Rules) (*ledger.Ledger, error) {
	l, err := r.loadLedger(rules)
	if err == nil && r.warnOfData != nil {
		r.warnOfData(l.Findings)
	} else if err == nil && len(l.Warnings) > 0 { // report only the count, because the warnings name accounts
		remedy := "read Ledger.Warnings in Trace.Loaded"
		if _, onDisk := r.data.(Dir); onDisk {
			remedy = "run riskprop check with --config and --session"
		}
		r.Notify(Warning, "%s about the data in %s: %s for details, which name accounts",
			human.Count(len(l.Warnings), "warning"), r.dataName(), remedy)
	}
	if err == nil && l.Len() == 0 {
		r.Notify(Warning, "no usable transactions in %s: check that the file is complete", r.dataName())
	}
	return l, err
}

// findData sets r.data to the configured data folder, unless it is already set.
func (r *run) findData() error {
	if r.data != nil {
		return nil
	}
	if r.Config.Data == "" || r.Config.Scores == "" {
		return fmt.Errorf("the configuration of %s must set both data and scores "+
			"(in Go, you can set Party.Data instead)", r.Config.Name)
	}
	manifest, err := r.session.Propagation()
	if err != nil {
		return err
	}
	dir, err := r.Config.DataDir(manifest)
	if err != nil {
		return err
	}
	r.data = Dir(dir)
	return nil
}

// loadLedger reads the member's data under rules, redacting invalid values from errors.
func (r *run) loadLedger(rules ledger.Rules) (*ledger.Ledger, error) {
	if err := r.findData(); err != nil {
		return nil, err
	}
	rules.Absent = r.Consortium.Absent
	l, err := r.readData(rules.Compacted())
	if value, ok := errors.AsType[*ledger.ValueError](err); ok {
		remedy := "use errors.As with *ledger.ValueError to see why"
		if _, onDisk := r.data.(Dir); onDisk {
			remedy = "run riskprop doctor with the same --config and --session to see it"
		}
		return nil, &redactedError{value, remedy}
	}
	return l, err
}

// redactedError wraps a ledger.ValueError but omits the value. The message may be logged, so it
// must not reveal accounts or scores.
type redactedError struct {
	value  *ledger.ValueError
	remedy string
}

func (e *redactedError) Error() string {
	return e.value.Where + ": invalid value: " + e.remedy
}
func (e *redactedError) Unwrap() error { return e.value }

func (r *run) readData(rules ledger.Rules) (*ledger.Ledger, error) {
	dir, ok := r.data.(Dir)
	if !ok {
		return r.data.Read(rules, r.Config.Name, r.roster().Names())
	}
	reader := r.cache
	reader.Progress = notify.Reading(r.Hooks)
	return dir.read(reader, rules, r.Config.Name, r.roster().Names())
}

// dataName describes the source of the member's data, for use in messages.
func (r *run) dataName() string {
	if dir, ok := r.data.(Dir); ok {
		return string(dir)
	}
	return "Party.Data"
}
