// Package trial sets up a consortium for a first trial on any NATS server, and removes its log
// again. The parties get the files that real ones have, and run with the ordinary commands.
package trial

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

const (
	operatorName = "operator"
	auditorName  = "auditor"
	// logPrefix begins the name of every trial's log. Teardown deletes no other.
	logPrefix = "TRIAL-"
)

// Trial describes the trial to set up.
type Trial struct {
	Dir        string // new or empty
	Data       string // has a folder for each bank; empty: a generated month
	Parameters config.Parameters
	HubLimit   uint32 // for the banks' configurations, with either method
	Servers    Servers
}

// report is the JSON object of Setup.
type report struct {
	Log     string            `json:"log"`
	Servers []string          `json:"servers"`
	Session string            `json:"session"`
	Members []string          `json:"members"`
	Folders map[string]string `json:"folders"` // of all parties
	Quota   int64             `json:"quota_bytes"`
}

// Setup writes a folder for each party, creates the log, and says what to run next. After an error
// it leaves neither folders nor streams.
func (t Trial) Setup(ctx context.Context, u *ui.UI) error {
	if err := folders.Unused(t.Dir); err != nil {
		return err
	}
	p, err := t.plan(logPrefix + rand.Text()[:6])
	if err != nil {
		return err
	}
	defer p.wipe()
	_, missing := os.Stat(t.Dir)
	if err := (disk.Output{Dir: t.Dir, New: true, Private: true}).Write(p.files...); err != nil {
		return err
	}
	o, err := connect(ctx, u, t.Dir)
	if err == nil {
		defer o.close()
		err = o.createLog(ctx, u, p.quota)
	}
	if err != nil {
		return errors.Join(err, p.removeFolders(t.Dir, missing != nil))
	}
	r := report{Log: o.party.Log, Servers: o.party.Servers, Session: sessionName,
		Members: o.consortium.Roster().Names(), Folders: make(map[string]string), Quota: p.quota}
	for _, name := range p.parties {
		r.Folders[name] = filepath.Join(t.Dir, name)
	}
	t.sayNext(u, p, r, o)
	return u.Report(r)
}

// createLog creates the trial's log, or nothing of it.
func (o *operator) createLog(ctx context.Context, u *ui.UI, quota int64) error {
	log := logspec.Describe(o.party, o.consortium)
	log.Quota = quota
	log.Owner = client.Owner(o.consortium)
	err := jet.Prepare(ctx, o.connection, log)
	if err == nil {
		for _, problem := range jet.CheckServer(o.connection, schema.MaxRecord) {
			u.Warn("%v", problem)
		}
		return nil
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	_, failed := jet.Delete(cleanup, o.connection, log.Name)
	problem, explained := errors.AsType[*jet.Problem](err)
	switch {
	case explained && errors.Is(err, syscall.ENOSPC):
		return fmt.Errorf("%s: remove an earlier trial with riskprop demo --teardown, "+
			"use --key-bits 512 if you have not, or restart the servers with more storage", problem.Cause)
	case errors.Is(err, jet.ErrDenied):
		return fmt.Errorf("%w; docs/nats.md lists the subjects that the login needs", err)
	case errors.Is(err, jet.ErrLimit):
		return fmt.Errorf("the trial does not fit into the NATS account: remove any earlier one with riskprop demo "+
			"--teardown, or use --key-bits 512 if you have not.\nIn detail, %w", err)
	case errors.Is(failed, context.DeadlineExceeded):
		u.Warn("empty streams named %s and %[1]s-… may be left: nats stream rm removes them", log.Name)
	}
	return err
}

func (t Trial) sayNext(u *ui.UI, p *plan, r report, o *operator) {
	folder := func(name string) string { return human.ShellWord(r.Folders[name]) }
	u.Say("Set up a trial of %s, with %s.", human.List(r.Members), p.data)
	if share := t.Parameters.AlertShare; share > 0 {
		u.Say("Each bank gets joint scores for its riskiest %.4g %% of accounts; --alert-share 1 gives all.", 100*share)
	}
	u.Say("The log is %s, on %s.", r.Log, strings.Join(r.Servers, ", "))
	u.Say("\nRun each bank in a terminal of its own, or copy its folder to any machine that reaches the server:")
	for _, name := range r.Members {
		u.Say("  riskprop party -c %s", folder(name))
	}
	if o.login != "" {
		u.Say("The folders hold no login, so each terminal needs %s too.", o.login)
	}
	u.Say("Try killing a bank while it runs, and start it again: it goes on from the log.")
	if jet.InCluster(o.connection) {
		u.Say("If you also kill servers, keep this running, which gets the log going sooner:")
		u.Say("  riskprop log watch -c %s", folder(operatorName))
	}
	first := r.Members[0]
	u.Say("\nThen open a bank's report, such as %s, and verify the run or see its rounds:",
		filepath.Join(r.Folders[first], "scores", sessionName, "report.html"))
	u.Say("  riskprop audit -c %s", folder(auditorName))
	u.Say("  riskprop replay -c %s", folder(auditorName))
	u.Say("\nAll parties share one NATS account, so each could delete the log: see docs/nats.md before using real data.")
	u.Say("To remove the trial's streams from the server, after which they cannot be replayed:")
	u.Say("  riskprop demo --teardown %s", human.ShellWord(t.Dir))
}

// Teardown deletes the log of the trial in a folder. The folder stays, with its reports.
func Teardown(ctx context.Context, u *ui.UI, dir string) error {
	o, err := connect(ctx, u, dir)
	if err != nil {
		return err
	}
	defer o.close()
	log := o.party.Log
	size, err := jet.Delete(ctx, o.connection, log)
	switch {
	case err == nil:
		u.Say("Deleted the log %s (%s). The folder %s stays, with its reports.", log, human.Size(size), dir)
	case errors.Is(err, bus.ErrNone) && !errors.Is(err, jet.ErrIncomplete):
		u.Say("The server has no log %s, so nothing is left to remove.", log)
	default:
		return fmt.Errorf("delete the log %s: %w", log, err)
	}
	return u.Report(struct {
		Log     string `json:"log"`
		Deleted bool   `json:"deleted"`
	}{log, err == nil})
}
