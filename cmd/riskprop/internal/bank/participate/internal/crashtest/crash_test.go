// These tests kill a party just before and just after each of its appends to the log and each write
// of a guard file, once or twice, and start it again. They use only the public API, a real server
// and real files. To play one history, pass the flag -crashes as a failure prints it.
package crashtest_test

import (
	"context"
	"flag"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

var crashFlag = flag.String("crashes", "", "play only this history of crashes, as a failure prints it")

const (
	pairSeconds = 90 // CPU time that each of the two exhaustive tests spends on pairs of crashes

	// Size of the sample in the other modes.
	sampledSingles = 1
	sampledPairs   = 1
)

func TestMain(m *testing.M) { clitest.Main(m) }

// exhaustive reports whether every single crash is played. The race detector would take an hour.
func exhaustive() bool { return long.Enabled() && !long.Race }

func TestPartySurvivesEveryCrash(t *testing.T) {
	run := func(ctx context.Context, dir folder, bank string, connect func(*riskprop.Party)) error {
		p, err := riskprop.LoadParty(dir.path(bank+"/config.yaml"), dir.path("template.yaml@"+month))
		if err != nil {
			return err
		}
		connect(p)
		_, err = p.Run(ctx)
		return err
	}
	s := newSite(t, run)
	for _, bank := range banks {
		s.prepare(bank, bank+"/data/"+month)
	}
	s.explore(t)
}

func TestMonthSurvivesEveryCrash(t *testing.T) {
	run := func(ctx context.Context, dir folder, bank string, connect func(*riskprop.Party)) error {
		m, err := riskprop.LoadMonth(dir.path(bank+"/config.yaml"), month)
		if err != nil {
			return err
		}
		connect(&m.Party)
		o, err := m.Run(ctx)
		if err == nil && o.State != "done" {
			return fmt.Errorf("the month ended in the state %s", o.State)
		}
		return err
	}
	newSite(t, run).explore(t)
}

// explore plays histories with one crash of bob, and then histories with a second crash of any
// bank. A history without crashes reveals the first points, and each single crash the second ones.
func (s *site) explore(t *testing.T) {
	s.files = copyFolder(string(s.folder))
	if *crashFlag != "" {
		plan, err := parseCrashPlan(*crashFlag)
		clitest.Check(t, err)
		if h := s.play(t, plan); !h.isComplete() {
			t.Errorf("the point %s was not reached", plan.crashes[h.crashed])
		}
		return
	}
	random := rand.New(rand.NewPCG(1, 1))
	singles := singleCrashes(s.play(t, crashPlan{}))
	if !exhaustive() {
		random.Shuffle(len(singles), func(i, j int) { singles[i], singles[j] = singles[j], singles[i] })
		singles = singles[:sampledSingles]
	}
	played := s.playAll(t, slices.Values(singles))
	begun := usage.CPU()
	hasBudget := func(pairs int) bool {
		if exhaustive() {
			return usage.CPU()-begun < pairSeconds
		}
		return pairs < sampledPairs
	}
	s.playAll(t, crashPairs(t, played, random, hasBudget))
}

// singleCrashes returns a plan for each point that bob has passed in h. Within a round, the point
// before a write is also the point after the previous one, unless that was a head, after which bob
// waits for the others. A crash after a head is also played with a late abort, until the scores.
func singleCrashes(h *history) (plans []crashPlan) {
	var previous crashPoint
	mayWithdraw := true
	for _, point := range h.later {
		if point.bank != "bob" {
			continue
		}
		mayWithdraw = mayWithdraw && point.round != "scores"
		isPrevious := point.side == "before" && point.round == previous.round && previous.write != "head"
		if !isPrevious {
			plans = append(plans, crashPlan{crashes: []crashPoint{point}})
		}
		if mayWithdraw && point.side == "after" && point.write == "head" {
			plans = append(plans, crashPlan{crashes: []crashPoint{point}, late: true})
		}
		previous = point
	}
	slices.SortFunc(plans, comparePlans)
	return plans
}

func comparePlans(a, b crashPlan) int { return strings.Compare(a.String(), b.String()) }

// crashPairs yields plans that add a second crash to one of singles, while hasBudget accepts the
// number yielded so far. It takes each kind of second point in turn, so that the rare kinds, such
// as a withdrawal, are played as often as the common ones.
func crashPairs(t *testing.T, singles []*history, random *rand.Rand, hasBudget func(int) bool) iter.Seq[crashPlan] {
	byKind := make(map[string][]crashPlan)
	for _, h := range singles {
		first := h.plan.crashes[0]
		for _, second := range h.later {
			write, _, _ := strings.Cut(strings.TrimRight(second.write, "0123456789"), "-")
			kind := fmt.Sprint(second.bank == first.bank, second.attempt, write)
			byKind[kind] = append(byKind[kind], crashPlan{[]crashPoint{first, second}, h.plan.late})
		}
	}
	kinds := slices.Sorted(maps.Keys(byKind))
	random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	for _, plans := range byKind {
		slices.SortFunc(plans, comparePlans)
	}
	t.Logf("there are %d kinds of second crash", len(kinds))
	return func(yield func(crashPlan) bool) {
		for i := 0; len(kinds) > 0 && hasBudget(i); i++ {
			plans := byKind[kinds[i%len(kinds)]]
			if !yield(plans[random.IntN(len(plans))]) {
				return
			}
		}
	}
}

// playAll plays each plan in a subtest, several at a time, and returns the histories that passed
// with all their crashes. The banks race each other, so a few points are not passed in every run.
func (s *site) playAll(t *testing.T, plans iter.Seq[crashPlan]) (complete []*history) {
	var mu sync.Mutex
	var running sync.WaitGroup
	slots := make(chan struct{}, 12) // a history with a late abort mostly waits
	passed := 0
	for plan := range plans {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(plan.String(), func(t *testing.T) {
				h := s.play(t, plan)
				mu.Lock()
				defer mu.Unlock()
				passed++
				if h.isComplete() {
					complete = append(complete, h)
				}
			})
		})
	}
	running.Wait()
	t.Logf("%d of %d histories reached all their crashes", len(complete), passed)
	if exhaustive() && 4*len(complete) < 3*passed {
		t.Error("too many crash points were missed")
	}
	return complete
}
