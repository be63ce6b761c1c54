package crashtest_test

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/store"
	"riskprop/party/riskprop"
	"riskprop/party/session"
	"riskprop/schema"
)

const packagePath = "./cmd/riskprop/internal/bank/participate/internal/crashtest"

// crashPlan describes a history.
type crashPlan struct {
	crashes []crashPoint // in order; each can happen only after the one before
	late    bool         // whether aborts are slow to reach the common stream
}

// String returns the plan as a value for the flag -crashes.
func (p crashPlan) String() string {
	var words []string
	for _, point := range p.crashes {
		words = append(words, point.String())
	}
	if p.late {
		words = append(words, "late")
	}
	return strings.Join(words, ",")
}

func parseCrashPlan(text string) (plan crashPlan, err error) {
	text, plan.late = strings.CutSuffix(text, ",late")
	for word := range strings.SplitSeq(text, ",") {
		point, err := parseCrashPoint(word)
		if err != nil {
			return plan, fmt.Errorf("invalid crash point %q: %w", word, err)
		}
		plan.crashes = append(plan.crashes, point)
	}
	return plan, nil
}

// history is one run of a session according to a plan, with its own server and folders.
type history struct {
	folder
	t      *testing.T
	site   *site
	plan   crashPlan
	server *natsserver.Server
	admin  *nats.Conn

	delays   sync.WaitGroup // pending ends of delays
	sourceMu sync.Mutex     // serializes changes to the common stream's sources

	mu       sync.Mutex
	crashed  int             // number of the plan's crashes that have happened
	later    []crashPoint    // distinct points that were passed after the plan's last crash
	scored   map[string]bool // attempts in which a bank has sent scores
	messages []string
}

// play runs the session until every bank has finished, and checks the result.
func (s *site) play(t *testing.T, plan crashPlan) *history {
	h := &history{t: t, site: s, plan: plan, folder: folder(t.TempDir()), scored: make(map[string]bool)}
	defer func() {
		if t.Failed() {
			t.Logf("the banks said:\n%s", strings.Join(h.messages, "\n"))
			t.Logf("to repeat this history: go test %s -run '^%s$' -crashes %s", packagePath, s.t.Name(), plan)
		}
	}()
	clitest.Check(t, s.files.restore(string(s.folder), string(h.folder)))
	var err error
	h.server, err = natsserver.Start(natsserver.Config{Name: "test", StoreDir: h.path("store")})
	clitest.Check(t, err)
	defer h.server.Shutdown()
	h.admin, err = nats.Connect("", nats.InProcessServer(h.server))
	clitest.Check(t, err)
	defer h.admin.Close()
	defer h.delays.Wait()

	ctx, cancel := context.WithTimeout(t.Context(), clitest.Timeout/3)
	defer cancel()
	group, groupCtx := errgroup.WithContext(ctx)
	for _, bank := range banks {
		group.Go(func() error { return h.finish(groupCtx, bank) })
	}
	clitest.Check(t, group.Wait())
	h.delays.Wait()
	h.checkRerun(ctx)
	h.checkResults(ctx)
	h.checkMessages()
	return h
}

// finish starts bank again after each crash, until it ends by itself.
func (h *history) finish(ctx context.Context, bank string) error {
	for attempt := 1; ; {
		p, err := h.start(ctx, bank, attempt)
		if p == nil || p.remains == nil {
			return err
		}
		attempt = p.attempt
		if err := p.remains.restore(h.path(bank), h.path(bank)); err != nil {
			return err
		}
	}
}

// start runs a process of bank, which has reached the given attempt, until it ends or is killed.
func (h *history) start(ctx context.Context, bank string, attempt int) (*process, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	pipe, err := h.server.InProcessConn()
	if err != nil {
		return nil, err
	}
	p := &process{Conn: pipe, history: h, bank: bank, cancel: cancel, attempt: attempt, round: "start",
		counts: make(map[string]int), guards: h.readGuards(bank)}
	nc, err := nats.Connect("", nats.InProcessServer(p), nats.NoReconnect(), nats.ErrorHandler(ignoreError))
	if err != nil {
		return nil, err
	}
	defer nc.Close()
	err = h.site.run(ctx, h.folder, bank, func(party *riskprop.Party) {
		party.Conn = nc
		party.Hooks.Progress = p.report
		party.Trace.Observe = p.observe
	})
	p.report(riskprop.Event{Kind: riskprop.Info, Text: fmt.Sprint("ended with the error ", err)})
	if err != nil {
		return p, fmt.Errorf("%s: %w", bank, err)
	}
	return p, nil
}

// ignoreError keeps nats.go from printing the failed writes of a killed process.
func ignoreError(*nats.Conn, *nats.Subscription, error) {}

// readGuards copies the files in bank's state folder, and the month's record.
func (h *history) readGuards(bank string) folderCopy {
	guards := make(folderCopy)
	entries, _ := os.ReadDir(h.path(bank)) // without the folder, the bank fails
	for _, entry := range entries {
		name := bank + "/" + entry.Name()
		if _, isSetup := h.site.files[h.site.path(name)]; !isSetup && !strings.HasPrefix(entry.Name(), ".") {
			guards.add(h.path(name))
		}
	}
	guards.add(h.path(bank + "/data/" + month + "/" + bank + "/" + monthRecord))
	return guards
}

// isComplete reports whether all crashes of the plan have happened.
func (h *history) isComplete() bool { return h.crashed == len(h.plan.crashes) }

// reach records that a bank has reached point, and reports whether it must crash there.
func (h *history) reach(point crashPoint) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.isComplete() && !slices.Contains(h.later, point):
		h.later = append(h.later, point)
	case !h.isComplete() && point == h.plan.crashes[h.crashed]:
		h.crashed++
		h.messages = append(h.messages, "killed at "+point.String())
		return true
	}
	return false
}

func (h *history) recordScores(attempt string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.scored[attempt] = true
}

func (h *history) recordMessage(text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.messages = append(h.messages, strings.ReplaceAll(text, string(h.folder), "."))
}

// abortDelay exceeds the time for which a party waits for an abort that it has fetched directly.
const abortDelay = 8 * time.Second

// delayHeads keeps bank's next heads out of the common stream for abortDelay if the plan says so,
// as a cluster does after a server has failed.
func (h *history) delayHeads(bank string) {
	if !h.plan.late {
		return
	}
	var held *jetstream.StreamSource
	h.changeSources(func(sources []*jetstream.StreamSource) []*jetstream.StreamSource {
		at := slices.IndexFunc(sources, func(s *jetstream.StreamSource) bool {
			return s.Name == jet.HeadsStream(h.site.log, bank)
		})
		if at < 0 { // already delayed
			return sources
		}
		held = sources[at]
		return slices.Delete(sources, at, at+1)
	})
	if held != nil {
		h.delays.Go(func() {
			time.Sleep(abortDelay)
			h.changeSources(func(sources []*jetstream.StreamSource) []*jetstream.StreamSource {
				return append(sources, held)
			})
		})
	}
}

func (h *history) changeSources(change func([]*jetstream.StreamSource) []*jetstream.StreamSource) {
	h.sourceMu.Lock()
	defer h.sourceMu.Unlock()
	js, _ := jetstream.New(h.admin) // only options can be invalid
	stream, err := js.Stream(h.t.Context(), h.site.log)
	if err == nil {
		config := stream.CachedInfo().Config
		config.Sources = change(config.Sources)
		_, err = js.UpdateStream(h.t.Context(), config)
	}
	if err != nil {
		h.t.Errorf("cannot change the sources: %v", err)
	}
}

// checkRerun starts the bank that crashed last once more. It must succeed, and write nothing to the
// log.
func (h *history) checkRerun(ctx context.Context) {
	if !h.isComplete() || h.crashed == 0 {
		return
	}
	passed := h.later
	h.later = nil
	_, err := h.start(ctx, h.plan.crashes[h.crashed-1].bank, 1)
	clitest.Check(h.t, err)
	if h.later != nil {
		h.t.Errorf("running the finished session again wrote at %v", h.later)
	}
	h.later = passed
}

// checkResults checks that exactly one attempt has scores, that these are the scores of plain, and
// that all attempts pass their audits.
func (h *history) checkResults(ctx context.Context) {
	t := h.t
	scored := slices.Collect(maps.Keys(h.scored))
	if len(scored) != 1 {
		t.Fatalf("the banks sent scores in %q, want one attempt", scored)
	}
	for _, bank := range banks {
		files, _ := fs.Glob(os.DirFS(string(h.folder)), bank+"/scores/*/scores.csv") // the pattern is valid
		if len(files) != 1 {
			t.Fatalf("%s has the results %q, want one", bank, files)
		}
		got := readScores(t, h.path(files[0]))
		if err := clitest.SameScores(got, h.site.plain[bank], 1e-6); err != nil {
			t.Errorf("%s does not have the scores of plain: %v", bank, err)
		}
		records, _, err := store.Bank{Name: bank, State: h.path(bank)}.SentRecords(month)
		if err != nil || len(records) != 1 || records[0].Session != scored[0] {
			t.Errorf("%s has recorded the runs %+v, want %s: %v", bank, records, scored[0], err)
		}
	}
	for _, id := range schema.Attempts(firstAttempt)[:attemptNumber(scored[0])] {
		options := riskprop.AuditOptions{Conn: h.admin, Config: h.path("auditor/config.yaml"), Session: id}
		report, err := riskprop.Audit(ctx, options)
		if err != nil {
			t.Fatalf("the audit of %s failed: %v", id, err)
		}
		s, isLast := report.Sessions[0], id == scored[0]
		if !report.Holds || (s.State == session.Ended) != isLast || (s.NextAttempt == "") != isLast {
			t.Errorf("the audit of %s gives %+v", id, s)
		}
	}
}

// falseAlarm matches messages that no honest history may produce.
var falseAlarm = regexp.MustCompile(`(?i)roll(ed |s )?back|restore the log|cheat|blame|broke the protocol|watermark|` +
	`max_runs|new session id|--repeat|unmatched|inputs or terms|without --`)

func (h *history) checkMessages() {
	for _, text := range h.messages {
		if falseAlarm.MatchString(text) && !strings.HasPrefix(text, "killed at") {
			h.t.Errorf("false alarm: %s", text)
		}
	}
}
