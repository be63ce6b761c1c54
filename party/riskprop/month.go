package riskprop

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/month"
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

	// AlarmCode, if set, makes Accept fail unless the alarms are those of [MonthOutcome.AlarmCode].
	AlarmCode string

	// Detailed lets warnings and errors name accounts. Leave it unset if they go to a log.
	Detailed bool

	// Watch, if set, is told where the consortium's month stands, whenever Run has read the log.
	Watch func(month.View)

	// WatchLabels, if set, is told how the labels were understood, whenever they have changed.
	WatchLabels func(LabelState)

	configFile string
	loaded     *settings // to tell later changes of the files, and those of a program
}

// MonthOutcome is where a month stands. The command monthly prints it as JSON.
type MonthOutcome struct {
	Party   string `json:"party"`
	Month   string `json:"month"`
	Session string `json:"session"` // of the latest attempt

	// State is one of:
	//
	//	done      the report is up to date
	//	export    the export is awaited
	//	alarm     a person must accept the alarms, or correct the export
	//	accepted  the next call goes on
	//	ready     a dry run has passed
	//	running   another call is at work
	//	idle      the bank is not a member in this month
	//	forgotten the bank has deleted the month
	//	failed    see Reason
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"` // the error

	Unfinished string `json:"unfinished,omitempty"` // in the state export: a message with the awaited file

	Absent []string `json:"absent,omitempty"` // the members that Session leaves out

	Alarms  []string       `json:"alarms,omitempty"`  // from the comparison with the month before
	Trained map[string]int `json:"trained,omitempty"` // reports, by the month that they concern
	Report  string         `json:"report,omitempty"`  // path of the page
	Run     *Outcome       `json:"run,omitempty"`     // if this call has come to the session

	AlarmCode string `json:"alarm_code,omitempty"` // identifies the alarms and their export

	// LocalReport is the path of the page from the bank's own data, while there is no Report.
	LocalReport string `json:"local_report,omitempty"`

	Labels *LabelState `json:"labels,omitempty"` // if this call has read them
}

// LabelState says how a bank's labels were understood. It names no account.
type LabelState struct {
	Reported int `json:"reported"` // accounts with a report
	Lost     int `json:"lost"`     // reported accounts that a sharp fall has taken, until it is accepted
	Unknown  int `json:"unknown"`  // lines with a word that has no meaning

	// Unreadable is the number of bad lines, or 1 for a file that cannot be read at all. Problems
	// has the file and line of the first 20.
	Unreadable int      `json:"unreadable"`
	Problems   []string `json:"problems,omitempty"`
}

// LoadMonth reads the configuration that riskprop join has written. month is such as 2026-11, or
// last.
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
	manifest, _ := m.Session.Propagation() // an invitation has no other sessions
	return manifest.Covers
}

// Run does what is left to do, and may be called again at any time. It waits for servers and banks
// like [Party.Run], and begins an attempt only when all banks are ready on the same terms, or after
// start_by enough of them. Until it sends scores, it follows changes of the export, the labels, the
// configuration and the invitation. A missing export is no error; an alarm is one.
// The outcome is never nil.
//
// The callbacks of Trace may be called once for each attempt.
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
			err = withCause(ctx, err)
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
