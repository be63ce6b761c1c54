package riskprop

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/human"
)

// Month is a bank's work for one month, from the export to the report: see docs/monthly.md.
type Month struct {
	// Party runs the month's session. Its Data is not used. With DryRun, every step before the
	// session is tried on a temporary copy.
	Party

	// Program is the riskprop binary, which parses the export in a process of its own. The default
	// is riskprop on the PATH.
	Program string

	// Accept makes Run record that a person accepts the alarms of the previous call, and return.
	Accept bool

	// Detailed lets warnings and errors name accounts. Leave it unset if they go to a log.
	Detailed bool
}

// MonthOutcome is where a month stands. The command monthly prints it as JSON.
type MonthOutcome struct {
	Party   string `json:"party"`
	Month   string `json:"month"`
	Session string `json:"session"`

	// State is one of:
	//
	//	done      the report is up to date
	//	export    the export is awaited
	//	alarm     a person must accept the alarms, or correct the export
	//	accepted  the next call goes on
	//	ready     a dry run has passed
	//	running   another call is at work
	//	idle      the bank is not a member in this month
	//	failed    see Reason
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"` // the error

	Alarms  []string       `json:"alarms,omitempty"`  // from the comparison with the month before
	Trained map[string]int `json:"trained,omitempty"` // reports, by the month that they concern
	Report  string         `json:"report,omitempty"`  // path of the page
	Run     *Outcome       `json:"run,omitempty"`     // if this call has come to the session
}

// LoadMonth reads the configuration that riskprop join has written. month is such as 2026-11, or
// last.
func LoadMonth(configFile, month string) (*Month, error) {
	c, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	if c.Invitation == nil || c.Monthly == nil || c.Scores == "" {
		return nil, fmt.Errorf("%s lacks invitation, monthly or scores: a member gets them from riskprop join",
			configFile)
	}
	m := &Month{Party: Party{Config: c}}
	m.Session, m.consortium, err = c.Invitation.Month(month)
	if err != nil {
		return nil, err
	}
	if dir := m.dataDir(m.Name()); dir == c.Data || filepath.Base(dir) != c.Name {
		return nil, fmt.Errorf("%s: data must have MONTH and end in the bank's name: write data/MONTH/%s",
			configFile, c.Name)
	}
	return m, nil
}

// Name returns the month, such as 2026-11.
func (m *Month) Name() string {
	manifest, _ := m.Session.Propagation() // an invitation has no other sessions
	return manifest.Covers
}

// Run does what is left to do, and may be called again at any time. It waits for servers and banks
// like [Party.Run], and begins the session only when all banks are ready. A missing export is no
// error; an alarm is one. The outcome is never nil.
func (m *Month) Run(ctx context.Context) (*MonthOutcome, error) {
	w := &monthWork{Month: m, month: m.Name(), staged: make(map[string]string)}
	w.dir = m.dataDir(w.month)
	w.outcome = MonthOutcome{Party: m.Config.Name, Month: w.month, Session: m.Session.ID}
	state, err := w.run(ctx)
	err = withCause(ctx, err)
	w.outcome.State = cmp.Or(state, "failed")
	w.outcome.Trained = w.record.Trained
	w.outcome.Alarms = w.record.Alarms
	if err != nil {
		w.outcome.Reason = err.Error()
	}
	return &w.outcome, err
}

// monthWork is one call of [Month.Run].
type monthWork struct {
	*Month
	month   string
	dir     string // for its data
	record  monthRecord
	outcome MonthOutcome
	stage   string            // temporary folder beside the month's
	staged  map[string]string // in a dry run: the folders in stage, by month
}

// run returns the state, or "" if the month has failed.
func (w *monthWork) run(ctx context.Context) (string, error) {
	if w.consortium == nil || !slices.Contains(w.consortium.Roster().Names(), w.Config.Name) {
		w.Hooks.Notify(Info, "Nothing to do: by the invitation, %s is not a member in %s.", w.Config.Name, w.month)
		return "idle", nil
	}
	// The name is new, since the child process of a killed call may still be writing.
	stages := filepath.Join(filepath.Dir(w.dir), "."+w.Config.Name+".preparing")
	w.stage = filepath.Join(stages, rand.Text())
	defer func() {
		_ = os.RemoveAll(w.stage) // or the next call does
		_ = os.Remove(stages)     // these two only if they are empty
		_ = os.Remove(filepath.Dir(stages))
	}()
	if !w.DryRun {
		lock, err := w.lock()
		if errors.Is(err, errLocked) && !w.Accept {
			w.Hooks.Notify(Info, "Waiting for another call of monthly, which works on %s.", w.month)
			return "running", nil
		}
		if err != nil {
			return "", err
		}
		defer lock.Close()
		_ = os.RemoveAll(stages)
		if err := w.refreshPrevious(); err != nil {
			w.Hooks.Notify(Warning, "the previous report is not rebuilt: %v", err)
		}
	}
	var err error
	if w.record, err = readMonthRecord(w.dir); err != nil {
		return "", err
	}
	if kept := w.dir + "." + w.Session.ID; exists(kept) && !w.DryRun { // a repetition was withdrawn
		if err := w.replace(w.month, kept, w.record.Session); err != nil {
			return "", err
		}
		if w.record, err = readMonthRecord(w.dir); err != nil {
			return "", err
		}
	}
	if w.Accept {
		return w.accept()
	}
	if !w.hasBegun() {
		if state, err := w.makeData(ctx); state != "" || err != nil {
			return state, err
		}
	} else if digest, err := w.exportDigest(w.month); err == nil && digest != w.record.Export {
		w.Hooks.Notify(Warning, "the export or its mapping was written anew since %s began, and is not read again: "+
			"if you need to repeat the month, see docs/troubleshooting.md", w.Session.ID)
	}
	return w.finish(ctx)
}

var errLocked = errors.New("another call of monthly is at work: try again in a moment")

// lock keeps other calls away from the month until the file is closed.
func (w *monthWork) lock() (*os.File, error) {
	if err := os.MkdirAll(w.Config.State, 0o700); err != nil {
		return nil, err
	}
	path := filepath.Join(w.Config.State, fmt.Sprintf(".%s-%s.lock", w.Config.Name, w.month))
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, disk.Secret)
	if err != nil {
		return nil, fmt.Errorf("%w: name a folder that this user can write to in the configuration, under state", err)
	}
	if alone, err := disk.Lock(file); !alone {
		return nil, errors.Join(cmp.Or(err, errLocked), file.Close())
	}
	return file, nil
}

// hasBegun reports whether the session has used the month's data, which must not change from then
// on. The watermark shows a session that the command party has begun.
func (w *monthWork) hasBegun() bool {
	watermark := filepath.Join(w.Config.State, w.Config.Watermark(w.Session.Kind, w.Session.ID))
	return w.record.Session == w.Session.ID || exists(watermark) && w.record.Export != ""
}

// makeData prepares and scores the month. It returns a state if the month cannot go on.
func (w *monthWork) makeData(ctx context.Context) (string, error) {
	digest, err := w.exportDigest(w.month)
	deadline := w.Session.Deadline
	switch {
	case errors.Is(err, errNoExport) && !deadline.IsZero() && time.Now().After(deadline):
		return "", fmt.Errorf("%w: %s has no export, and %s ended at %s",
			ErrLate, w.exportDir(w.month), w.Session.ID, deadline.Format(human.Time))
	case errors.Is(err, errNoExport):
		w.Hooks.Notify(Info, "Waiting for the export of %s in %s.", w.month, w.exportDir(w.month))
		return "export", nil
	case err != nil:
		return "", err
	}
	l, learned, err := w.readLessons()
	if err != nil {
		return "", err
	}
	if w.DryRun || digest != w.record.Export || learned != w.record.Lessons || w.record.Session != "" {
		if err := w.build(ctx, monthRecord{Export: digest, Lessons: learned}, l); err != nil {
			return "", err
		}
	}
	if w.record.awaitsPerson() {
		for _, alarm := range w.record.Alarms {
			w.Hooks.Notify(Warning, "%s", alarm)
		}
		return "alarm", fmt.Errorf("waiting for a person: %s has %s, and nothing was sent: correct the export, "+
			"or, unless this is a dry run, call riskprop monthly --month %[1]s --accept",
			w.month, human.Count(len(w.record.Alarms), "alarm"))
	}
	return "", nil
}

// accept records that the alarms are accepted, unless they are not those of today's export.
func (w *monthWork) accept() (string, error) {
	digest, err := w.exportDigest(w.month)
	if err != nil || digest != w.record.Export || w.record.Alarms == nil || w.DryRun {
		return "", fmt.Errorf("there is no alarm to accept for the present export of %s: "+
			"first run riskprop monthly without --accept and --dry-run", w.month)
	}
	w.record.Accepted = cmp.Or(w.record.Accepted, time.Now().UTC().Format(time.RFC3339))
	if err := w.save(); err != nil {
		return "", err
	}
	w.Hooks.Notify(Info, "Accepted %s of %s. The next call of monthly goes on.",
		human.Count(len(w.record.Alarms), "alarm"), w.month)
	return "accepted", nil
}

// finish takes part in the session unless its results are there, and brings the report up to date.
func (w *monthWork) finish(ctx context.Context) (string, error) {
	run := filepath.Join(w.Config.Scores, w.Session.ID)
	if !exists(filepath.Join(run, config.ScoresFile)) || w.record.Labels == "" {
		if err := w.takePart(ctx); err != nil {
			return "", err
		}
		if w.DryRun {
			return "ready", nil
		}
	}
	if !w.DryRun {
		if err := w.refresh(w.dir, &w.record); err != nil {
			return "", err
		}
	}
	w.outcome.Report = filepath.Join(run, analysis.ReportFile)
	w.Hooks.Notify(Info, "%s is done: %s", w.month, w.outcome.Report)
	return "done", nil
}

// takePart runs the session on the month's data.
func (w *monthWork) takePart(ctx context.Context) error {
	labels, err := w.readLabels()
	if err := cmp.Or(err, w.linkLabels(w.folder(w.month))); err != nil {
		return err
	}
	p := w.Party
	p.Data = Dir(w.folder(w.month))
	if !w.hasBegun() {
		p.polled = w.poll
	}
	w.outcome.Run, err = p.Run(ctx)
	if err != nil || w.DryRun {
		return err
	}
	w.record.Session = w.Session.ID
	w.record.Labels = digestOf(labels.Data)
	return w.save()
}

// poll ends a wait for the other banks if it is outdated, and records when the session begins.
func (w *monthWork) poll(allReady bool) error {
	const remedy = "has changed during the wait, and no score was sent: run monthly again"
	v, err := config.Load(w.Config.Consortium, config.ParseInvitation)
	if err != nil || v.Fingerprint() != w.Config.Invitation.Fingerprint() {
		return errors.New("the invitation " + remedy)
	}
	if digest, err := w.exportDigest(w.month); err != nil || digest != w.record.Export {
		return errors.New("the export or its mapping " + remedy)
	}
	if !allReady {
		return nil
	}
	w.record.Session = w.Session.ID
	return w.save()
}

// refreshPrevious gives the report of the latest earlier run today's outcomes.
func (w *monthWork) refreshPrevious() error {
	for _, month := range w.earlierMonths() {
		record, err := readMonthRecord(w.dataDir(month))
		if err != nil {
			return err
		}
		if record.Labels != "" {
			return w.refresh(w.dataDir(month), &record)
		}
	}
	return nil
}

// refresh rebuilds the report and the cases of a finished month, if the labels have changed.
func (w *monthWork) refresh(dir string, record *monthRecord) error {
	labels, err := w.readLabels()
	run := disk.Output{Dir: filepath.Join(w.Config.Scores, record.Session), Private: true}
	if err != nil || record.Labels == digestOf(labels.Data) && exists(run.Path(analysis.ReportFile)) {
		return err
	}
	if err := w.linkLabels(dir); err != nil {
		return err
	}
	result, err := analysis.Read(dir, run.Dir)
	if err == nil {
		err = result.ReadLabels()
	}
	if err != nil {
		return w.discreet(err, "the run or the labels cannot be read (riskprop report says why)")
	}
	w.warn(labels.Name, result.Labels.Warnings)
	if err := followPrevious(result, w.Config.Scores, w.Hooks); err != nil {
		return err
	}
	if err := run.Write(result.ReportFiles("")...); err != nil {
		return err
	}
	w.Hooks.Notify(Info, "Rebuilt %s with today's outcomes. %s", run.Path(analysis.ReportFile), result.Summary())
	record.Labels = digestOf(labels.Data)
	return record.write(dir)
}

// discreet returns an error that may name accounts, or a text in its place.
func (m *Month) discreet(err error, text string) error {
	if m.Detailed {
		return err
	}
	return errors.New(text)
}

// seeDetails tells where to find what [Month.Detailed] would have shown.
const seeDetails = "the details name accounts: see riskprop monthly --dry-run, or riskprop report once it is done"

// warn passes on warnings that may name accounts, or their number.
func (m *Month) warn(about string, warnings []string) {
	if !m.Detailed && len(warnings) > 0 {
		warnings = []string{fmt.Sprintf("%s about %s: %s", human.Count(len(warnings), "warning"), about, seeDetails)}
	}
	for _, warning := range warnings {
		m.Hooks.Notify(Warning, "%s", warning)
	}
}
