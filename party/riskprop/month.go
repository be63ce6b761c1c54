package riskprop

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month"
)

// Month is a bank's work for one month, from the export to the report: see docs/monthly.md.
type Month struct {
	// Party runs the month's session. Party.Data is ignored. If DryRun is set, Run prepares the
	// data in a temporary folder and stops before the session.
	Party

	// Program is the riskprop binary, which is run as a subprocess to parse the export. The default
	// is riskprop on the PATH.
	Program string

	// Accept, if true, makes Run record that a person has accepted the pending alarms, instead of
	// processing the month.
	Accept bool

	// AlarmCode is used with Accept. If it is set and differs from the current
	// [MonthOutcome.AlarmCode], Run fails and accepts nothing.
	AlarmCode string

	// Detailed lets warnings and errors name accounts. Leave it unset if they go to a log.
	Detailed bool

	// Watch, if set, is called with the month's status across all banks each time Run polls the
	// month's events.
	Watch func(month.View)

	// WatchLabels, if set, is called with a summary of the labels when they are first read and
	// whenever they change.
	WatchLabels func(LabelState)

	configFile string
	loaded     *settings // settings read by LoadMonth, kept to detect changes on disk or in memory
}

// MonthOutcome is the status of a month. "riskprop monthly" prints it as JSON.
type MonthOutcome struct {
	Party   string `json:"party"`
	Month   string `json:"month"`
	Session string `json:"session"` // session id of the latest attempt

	// State is one of:
	//
	//	done      the report is up to date
	//	export    the export is missing or incomplete
	//	alarm     a person must accept the alarms, or correct the export
	//	accepted  the alarms were accepted; the next invocation continues
	//	ready     a dry run has passed
	//	running   another invocation is working on the month
	//	idle      the bank is not a member in this month
	//	forgotten the bank has deleted the month
	//	failed    see Reason
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"` // error message, if any

	Unfinished string `json:"unfinished,omitempty"` // why the upload is incomplete, if State is "export"

	Absent []string `json:"absent,omitempty"` // members excluded from Session

	Alarms []string `json:"alarms,omitempty"` // large changes in the export or labels, and abandoned keys
	// Trained maps each month to the number of the bank's suspicious-account reports used for
	// training.
	Trained map[string]int `json:"trained,omitempty"`
	Report  string         `json:"report,omitempty"` // path of the HTML report
	// Run is the session's outcome. It is nil if this invocation did not try to load data for a
	// session, or if State is "export" or "alarm".
	Run *Outcome `json:"run,omitempty"`

	AlarmCode string `json:"alarm_code,omitempty"` // short digest of the alarms and the export

	// LocalReport is the path of the report computed from the bank's data alone. It is set only
	// while Report is empty.
	LocalReport string `json:"local_report,omitempty"`

	Labels *LabelState `json:"labels,omitempty"` // summary of the labels; nil if they were not read
}

// LabelState summarizes the result of parsing a bank's labels. It contains no account ids.
type LabelState struct {
	Reported int `json:"reported"` // number of reported accounts
	Lost     int `json:"lost"`     // size of a sharp drop in Reported; 0 once a person accepts the drop
	Unknown  int `json:"unknown"`  // number of lines with an unrecognized label

	// Unreadable is the number of invalid lines, or 1 if the file cannot be read at all. Problems
	// lists the locations of up to 20 of these errors.
	Unreadable int      `json:"unreadable"`
	Problems   []string `json:"problems,omitempty"`
}

// LoadMonth returns a Month for the configuration file written by "riskprop join". The month
// argument has the form "2026-11", or is "last" for the previous month.
func LoadMonth(configFile, month string) (*Month, error) {
	c, err := config.Load(configFile, config.ParseParty)
	if err != nil {
		return nil, err
	}
	if c.Invitation == nil {
		return nil, fmt.Errorf("%s has not joined an invitation (%s names none): run riskprop join", c.Name, configFile)
	}
	if c.Monthly == nil || c.Scores == "" {
		return nil, fmt.Errorf("%s must set monthly and scores: use a bank's configuration, "+
			"as written by riskprop join", configFile)
	}
	m := &Month{Party: Party{Config: c}, configFile: configFile}
	m.Session, _, err = c.Invitation.Month(month)
	if err != nil {
		return nil, err
	}
	if dir := m.files().DataDir(store.Month(m.Name())); !m.files().ByMonth() || filepath.Base(dir) != c.Name {
		return nil, fmt.Errorf("%s: data must contain MONTH and end in the bank's name, such as data/MONTH/%s",
			configFile, c.Name)
	}
	m.Config = c.OnLog(c.LogOf(m.Name()))
	m.loaded = m.settings()
	return m, nil
}

// Name returns the month, such as 2026-11.
func (m *Month) Name() string {
	manifest, _ := m.Session.Propagation() // an invitation's sessions are always propagations
	return manifest.Covers
}

// Run performs the month's remaining steps, and may be called again at any time. Like [Party.Run],
// it waits for servers and banks. It begins an attempt only when all banks (or, after start_by,
// enough of them) are ready on the same terms. Until it sends scores, it picks up changes to the
// export, labels, configuration and invitation. It returns an error if an alarm has not been
// accepted. A missing export is an error only after the deadline. The outcome is never nil.
//
// The callbacks in m.Trace may be called again for each new attempt.
func (m *Month) Run(ctx context.Context) (*MonthOutcome, error) {
	if m.loaded == nil || m.Session == nil || m.Config == nil || m.Config.Invitation == nil || m.Config.Monthly == nil {
		err := errors.New("a month needs its configuration file: use LoadMonth")
		return &MonthOutcome{State: "failed", Reason: err.Error()}, err
	}
	if m.Data != nil {
		m.Hooks.Notify(Warning, "ignoring Data, since a month reads the bank's export: to use it, run a Party")
	}
	if m.Config.State == "" {
		m.Hooks.Notify(Warning, "Config.State was cleared, so the month's guards are in the working directory")
	}
	cacheFailed := cacheWarning(m.Hooks)
	for current := *m; ; {
		w := newMonthWork(&current, cacheFailed)
		state, err := w.run(ctx)
		if !errors.Is(err, errReloaded) {
			err = current.asPaused(ctx, err)
			return w.outcome(state, err), err
		}
		m.Hooks.Notify(Info, "The configuration or the invitation has changed; continuing %s with the new settings.",
			w.month)
		current.Config = w.reloaded.Config
		current.Session = w.reloaded.Session
		current.loaded = w.reloaded.loaded
	}
}

func (m *Month) files() store.Bank { return m.Config.Store() }

// cacheWarning returns a callback that warns of the first failure to write the cache.
func cacheWarning(hooks Hooks) func(error) {
	var once sync.Once
	return func(err error) {
		once.Do(func() {
			hooks.Notify(Warning, "cannot update the cache, so runs will need more time and memory: %v", err)
		})
	}
}
