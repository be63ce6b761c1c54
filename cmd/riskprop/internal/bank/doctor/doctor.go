// Package doctor checks a party's setup and suggests how to fix each problem.
//
// It checks the local files first, then the connection to each server, then the log:
//
//   - doctor.go runs the checks and writes their findings.
//   - files.go checks the configuration, the identity, the data, and the folders for results and keys.
//   - access.go checks that the owner of the party's folder can read the files in it.
//   - consortium.go reports the fingerprint, the thresholds, and months with mismatched keys.
//   - workers.go checks the workers and their server.
//   - server.go checks address, TLS and account at each server, and the servers' monitoring.
//   - log.go checks the log: what the party may write and read there, and its clock.
//   - months.go selects the log to check, and checks last month's log and the bank's past sessions.
//   - outdated.go reports the months and session files that can no longer start.
//   - line.go measures upload speed and reads the latest records.
//   - operator.go checks what only the operator sees: account limits, streams and replicas.
//
// A check is skipped if a prerequisite has failed, so the first failure should be fixed first.
//
// An invocation writes at most two test records to the log: a signed note and a message part. Both
// belong to a new session that nobody else joins. The command attempts no forbidden operations,
// since the servers would report them as an attack.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/owner"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// timeout is the base time limit for one step of a check.
const timeout = 5 * time.Second

// Options holds the flags of the doctor command.
type Options struct {
	Config  string `required:"" placeholder:"FILE" help:"Configuration of a member, the auditor or the operator."`
	Session string `placeholder:"FILE" help:"Session file that selects the data to check, if the data path contains MONTH (default: the latest month)."`
	ui.Format
}

// verdict is the result of a check.
type verdict string

const (
	verdictOK      verdict = "ok"
	verdictWarning verdict = "warning"
	verdictFailed  verdict = "FAILED"
	verdictUnknown verdict = "unknown" // the check could not be completed
)

// finding is one entry in the report.
type finding struct {
	Check   string  `json:"check"`
	Verdict verdict `json:"verdict"`
	Detail  string  `json:"detail"`
	Remedy  string  `json:"remedy,omitempty"` // suggested fix for a warning or failure
}

// Report is the JSON object that [Options.Run] writes.
type Report struct {
	Name     string      `json:"name"`
	Role     config.Role `json:"role"` // party's role; empty if the identity could not be read
	Findings []finding   `json:"findings"`
	Failed   int         `json:"failed"`
	Warnings int         `json:"warnings"`

	// These fields are set only if the consortium is defined by an invitation.
	Fingerprint string                    `json:"fingerprint,omitempty"`
	Digest      string                    `json:"digest,omitempty"`
	Thresholds  []config.MonthlyThreshold `json:"thresholds,omitempty"`
}

// checker runs the checks for one party.
type checker struct {
	Report
	ui      *ui.UI
	logger  zerolog.Logger
	now     func() time.Time
	config  string // path of the party's configuration
	session string // path of the --session file; may be empty
	timeout time.Duration
	free    func(path string) (int64, error) // returns the free bytes on the disk holding path

	// Each of these fields is zero until a check has loaded it successfully.
	party       *config.Party
	owner       *owner.Owner // owner of the party's folders, unless that is root
	consortium  *config.Consortium
	roster      *schema.Roster
	id          *config.Identity // party's identity; nil unless the consortium lists its keys
	resultsSize int64            // estimated bytes for one run's results; 0 if unknown
}

// Run checks the party's setup and prints the findings. It returns an error if any check fails.
func (o Options) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	c := &checker{
		ui:      u,
		logger:  logger,
		now:     time.Now,
		config:  o.Config,
		session: o.Session,
		timeout: timeout,
		free:    disk.Free,
	}
	c.checkAll(ctx)
	if err := u.Report(c.Report); err != nil {
		return err
	}
	if c.Failed > 0 {
		return fmt.Errorf("%d of %d checks failed: start with the first failure", c.Failed, len(c.Findings))
	}
	return context.Cause(ctx)
}

// checkAll runs every check whose prerequisites are met.
func (c *checker) checkAll(ctx context.Context) {
	c.checkClock()
	configured := c.checkConfiguration()
	c.checkAccess() // even without a configuration, which may be one of the unreadable files
	if !configured {
		return
	}
	c.checkConsortium()
	c.checkIdentity(ctx)
	if c.id != nil {
		defer c.id.Wipe()
		c.checkOtherKeys()
	}
	if c.id == nil || c.id.Role == config.Member {
		c.checkData()
		c.checkScores()
		c.checkState()
		c.checkKeys(ctx)
		c.checkMetrics()
		c.checkWorkers(ctx)
	}
	servers := c.checkServers(ctx)
	c.checkMonitors(ctx) // before checkLog: a server that refuses writes makes the log look damaged
	readable := false
	if len(servers) > 0 && c.id != nil && c.consortium != nil {
		failed := c.Failed
		c.checkLog(ctx, servers)
		readable = c.Failed == failed
	}
	c.checkVersions(ctx, readable)
}

// add records a finding and prints it.
func (c *checker) add(v verdict, check, remedy, format string, args ...any) {
	f := finding{check, v, c.ui.Complete(fmt.Sprintf(format, args...)), c.ui.Complete(remedy)}
	c.Findings = append(c.Findings, f)
	switch v {
	case verdictFailed:
		c.Failed++
	case verdictWarning:
		c.Warnings++
	}
	c.ui.Say("%-7s  %-10s  %s", v, check, f.Detail)
	if remedy != "" {
		c.ui.Say("%-7s  %-10s  → %s", "", "", remedy)
	}
}

func (c *checker) ok(check, format string, args ...any) {
	c.add(verdictOK, check, "", format, args...)
}

func (c *checker) unknown(check, format string, args ...any) {
	c.add(verdictUnknown, check, "", format, args...)
}

func (c *checker) warn(check, remedy, format string, args ...any) {
	c.add(verdictWarning, check, remedy, format, args...)
}

func (c *checker) fail(check, remedy, format string, args ...any) {
	c.add(verdictFailed, check, remedy, format, args...)
}

// report converts err into findings. remedy is the fallback for errors with no specific remedy.
func (c *checker) report(check, remedy string, err error) {
	problem, known := errors.AsType[*jet.Problem](err)
	joined, several := err.(interface{ Unwrap() []error })
	switch {
	case known && several && err != error(problem):
		for _, err := range joined.Unwrap() {
			c.report(check, remedy, err)
		}
	case known && problem.Warning:
		c.warn(check, problem.Remedy, "%s", problem.Cause)
	case known:
		c.fail(check, problem.Remedy, "%s", problem.Cause)
	case errors.Is(err, jet.ErrCrowded):
		c.fail(check, "stop other processes of this party, or ask the servers' administrator to raise max_connections",
			"%v", err)
	case errors.Is(err, jet.ErrFull):
		c.fail(check, "ask the operator to run riskprop log create --quota", "%v", err)
	default:
		c.fail(check, remedy, "%v", err)
	}
}

// checkClock checks that the system time is plausible. checkSkew later compares it with the log's
// clock.
func (c *checker) checkClock() {
	now := c.now().UTC()
	released := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC) // riskprop had no release before this date
	if now.Before(released) || now.Year() > 2200 {
		c.fail("clock", "set the system clock, preferably with NTP: certificates and deadlines depend on it",
			"the system time is %s", now.Format(human.Time))
		return
	}
	c.ok("clock", "the system time is %s", now.Format(human.Time))
}
