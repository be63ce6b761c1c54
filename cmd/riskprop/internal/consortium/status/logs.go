package status

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/schema"
)

func (r *run) several() bool { return logspec.Several(r.party, r.screen.Now()) }

// use makes the run read another log.
func (r *run) use(log *jet.Log) {
	r.live.Store(log)
	r.log = client.Reader(log)
}

func (r *run) outage() (jet.Outage, bool) { return r.live.Load().Outage() }

// useMonth makes the run read the log of a month, or of the current one for any other text.
func (r *run) useMonth(ctx context.Context, month string) error {
	if !r.several() {
		return nil
	}
	p := r.party
	name := p.LogOf(month)
	members := r.known.Roster().Names()
	if terms, err := p.Invitation.Terms(month); err == nil && terms.Consortium != nil {
		members = terms.Consortium.Roster().Names()
	}
	log := r.live.Load().Sibling(name)
	if exists, err := log.Answers(ctx, members); !exists {
		return cmp.Or(err, monitor.Absence(p, name))
	}
	r.use(log)
	return nil
}

var monthInID = regexp.MustCompile(`\d{4}-(0[1-9]|1[0-2])`)

// useSession makes the run read the log on which most members have written in a session. If none
// has, that is the log of the session's month. file may be nil.
func (r *run) useSession(ctx context.Context, id string, file *config.Session) error {
	if !r.several() {
		return nil
	}
	month := monthInID.FindString(id)
	if file != nil {
		manifest, _ := file.PropagateManifest(r.known, [32]byte{}) // a key generation has no month
		month = config.Month(manifest)
	}
	absent := r.useMonth(ctx, month)
	most := 0
	if absent == nil {
		var err error
		most, err = writers(ctx, r.live.Load(), id)
		if err != nil || most > 1 {
			return err
		}
	}
	p, now := r.party, r.screen.Now()
	logs := slices.DeleteFunc(p.Logs(now), func(log config.Log) bool { return !logspec.MayRead(p, log, now) })
	open, err := client.OpenLogs(ctx, r.live.Load(), logs)
	if err != nil {
		return err
	}
	for _, log := range slices.Backward(logs) {
		if open[log.Name] == nil {
			continue
		}
		n, err := writers(ctx, open[log.Name], id)
		if err != nil {
			return err
		}
		if n > most {
			most, absent = n, nil
			r.use(open[log.Name])
		}
	}
	return absent
}

// writers counts the members that have a first head in a session.
func writers(ctx context.Context, log bus.Log, id string) (int, error) {
	senders := make(map[string]bool)
	err := bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(head bus.Record) error {
		if slot, err := schema.ParseSubject(head.Subject); err == nil && slot.Session == id {
			senders[slot.From] = true
		}
		return nil
	})
	return len(senders), err
}

// checkLogs fails if a log of an overview is missing, or lacks heads.
func (r *run) checkLogs(ctx context.Context, boards *monitor.Boards, all monitor.Overview) error {
	if !r.several() {
		return r.checkLag(ctx, client.AnySession)
	}
	p := r.party
	var errs []error
	for _, name := range all.Missing {
		errs = append(errs, monitor.Absence(p, name))
	}
	checked := slices.Concat(all.Missing, all.Retired)
	months := []string{dates.Month(r.screen.Now())}
	for _, m := range slices.Backward(all.Months) {
		months = append(months, m.Month)
	}
	_, readable := logspec.Readable(p, r.screen.Now())
	for _, month := range months {
		name := p.LogOf(month)
		terms, err := p.Invitation.Terms(month)
		_, known := readable[name]
		if !known || err != nil || terms.Consortium == nil || slices.Contains(checked, name) {
			continue
		}
		checked = append(checked, name)
		r.client.Consortium = terms.Consortium
		errs = append(errs, r.client.CheckLag(ctx, boards.Log(name), r.IgnoreLag, client.AnySession))
	}
	return errors.Join(errs...)
}
