// Package trial sets up a trial consortium on an existing NATS server, and deletes its log
// afterwards. Trial parties use the same files and commands as real ones.
package trial

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/schema"
)

const (
	operatorName = "operator"
	auditorName  = "auditor"
	// logPrefix is the prefix of trial log names. Teardown refuses to delete logs without it.
	logPrefix = "TRIAL-"
)

// Trial describes the trial to set up.
type Trial struct {
	Dir        string // output folder; must be new or empty
	Data       string // folder with one subfolder per bank; "" generates a month of data
	Parameters config.Parameters
	HubLimit   uint32 // value of hub_limit in each bank's configuration, regardless of the method
	Servers    Servers
}

// report is the JSON output of Setup.
type report struct {
	Log     string            `json:"log"`
	Servers []string          `json:"servers"`
	Session string            `json:"session"`
	Members []string          `json:"members"`
	Folders map[string]string `json:"folders"` // folder path by party name
	Quota   int64             `json:"quota_bytes"`
}

// Setup writes a folder for each party, creates the log, and prints the commands to run next. If
// creation fails, it tries to remove the folders and streams.
func (t Trial) Setup(ctx context.Context, u *ui.UI) error {
	if err := t.checkUnused(); err != nil {
		return err
	}
	settings, err := t.Servers.operatorConfig(u, logPrefix+rand.Text()[:6])
	if err != nil {
		return err
	}
	p, err := t.plan(settings.CA)
	if err != nil {
		return err
	}
	defer p.wipe()
	o, err := connectWithoutFolder(ctx, *settings)
	if err != nil {
		return err
	}
	defer o.connection.Close()
	if err := t.create(ctx, u, p, o); err != nil {
		return err
	}
	r := report{Log: o.party.Log, Servers: o.party.Servers, Session: sessionName,
		Members: p.consortium.Roster().Names(), Folders: make(map[string]string), Quota: p.quota}
	for _, name := range p.parties {
		r.Folders[name] = filepath.Join(t.Dir, name)
	}
	t.printNextSteps(u, p, r, o)
	return u.Report(r)
}

// checkUnused returns an error unless t.Dir is empty or does not exist.
func (t Trial) checkUnused() error {
	if p, err := config.Load(operatorFile(t.Dir), config.ParseParty); err == nil && isTrial(p) {
		return fmt.Errorf("%s already contains the trial %s: choose a new folder, "+
			"or remove this one once riskprop demo --teardown %s has deleted its streams", t.Dir, p.Log, human.ShellWord(t.Dir))
	}
	return folders.Unused(t.Dir)
}

// create creates the folders and the log, and rolls both back on error. The folders are written
// first, so that Teardown can find the log if the process is killed.
func (t Trial) create(ctx context.Context, u *ui.UI, p *plan, o *operator) error {
	log := logspec.Describe(o.party, p.consortium)
	log.Quota = p.quota
	log.Owner = client.Owner(p.consortium)
	if err := o.checkPermissions(ctx, u, log); err != nil {
		return err
	}
	_, statErr := os.Stat(t.Dir)
	files := append(t.configs(p, o.party), p.files...)
	if err := (disk.Output{Dir: t.Dir, New: true, Private: true}).Write(files...); err != nil {
		return err
	}
	err := o.createLog(ctx, u, log)
	if err == nil {
		// A newly started cluster has formed by the time the log exists, so its other servers can
		// now be discovered.
		o.addDiscovered(ctx, u)
		err = cmp.Or(context.Cause(ctx), disk.Output{Dir: t.Dir, Private: true}.Write(t.configs(p, o.party)...))
	}
	if err == nil {
		return nil
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), serverTimeout)
	defer cancel()
	_, deleteErr := jet.DeleteTrial(cleanup, o.connection, log, sessionName)
	mayBeLeft := errors.Is(deleteErr, context.DeadlineExceeded) || errors.Is(deleteErr, jet.ErrDenied)
	// ErrLimit needs no warning, because the account's limits are checked before streams are
	// created.
	if mayBeLeft && !errors.Is(err, jet.ErrLimit) {
		u.Warn("empty streams may remain: remove them with riskprop demo --teardown %s", log.Name)
	}
	return errors.Join(err, p.removeFolders(t.Dir, statErr != nil))
}

// checkPermissions returns an error if the NATS login, which all trial parties share, is missing a
// permission that the banks need.
func (o *operator) checkPermissions(ctx context.Context, u *ui.UI, log jet.LogConfig) error {
	problems, err := jet.CheckPermissions(ctx, o.connection, log)
	for _, problem := range problems {
		if problem.Warning {
			u.Warn("%v", problem)
		} else {
			err = errors.Join(err, problem)
		}
	}
	return err
}

func (o *operator) createLog(ctx context.Context, u *ui.UI, log jet.LogConfig) error {
	fallback, err := jet.PrepareTrial(ctx, o.connection, log)
	if errors.Is(err, jet.ErrDenied) {
		return fmt.Errorf("%w; docs/nats.md lists the subjects that the login needs", err)
	}
	if err != nil {
		return err
	}
	if fallback != "" {
		u.Warn("the log has one replica, so the trial pauses while its server is down; "+
			"cannot create three replicas: %s",
			fallback)
	}
	for _, problem := range jet.CheckServer(o.connection, schema.MaxRecord) {
		u.Warn("%v", problem)
	}
	return nil
}

func (t Trial) printNextSteps(u *ui.UI, p *plan, r report, o *operator) {
	folder := func(name string) string { return human.ShellWord(r.Folders[name]) }
	u.Say("Set up a trial of %s, with %s.", human.List(r.Members), p.data)
	if share := t.Parameters.AlertShare; share > 0 {
		u.Say("Each bank gets joint scores for its riskiest %.4g %% of accounts; use --alert-share 1 for all.",
			100*share)
	}
	u.Say("The log is %s, on %s.", r.Log, strings.Join(r.Servers, ", "))
	u.Say("\nRun each bank in its own terminal, or move its folder to any machine that can reach the server:")
	for _, name := range r.Members {
		u.Say("  riskprop party -c %s", folder(name))
	}
	if login := o.credentials.Source; login != "" {
		u.Say("The folders contain no NATS credentials, so each terminal needs %s too.", login)
	}
	// Ignore the error, because connectWithoutFolder has already validated the certificate.
	if certificate, _ := o.party.ClientCertificate(); certificate != nil {
		u.Say("The folders contain no client certificate, so each terminal needs NATS_CERT and NATS_KEY, " +
			"or the context.")
	}
	u.Say("Try killing a bank mid-run and restarting it: it resumes from the log.")
	example := r.Members[1] // with generated data this is bob, whose top cases show the joint run's benefit
	u.Say("\nThen open a bank's report, such as %s, and verify the run or see its rounds:",
		filepath.Join(r.Folders[example], "scores", sessionName, store.ReportFile))
	u.Say("  riskprop audit -c %s", folder(auditorName))
	u.Say("  riskprop replay -c %s", folder(auditorName))
	u.Say("\nAll parties share one NATS account, so each could delete the log: see docs/nats.md before using real data.")
	u.Say("To remove the trial's streams from the server, after which they cannot be replayed:")
	u.Say("  riskprop demo --teardown %s", human.ShellWord(t.Dir))
}
