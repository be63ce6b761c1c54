package participate_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
)

func monthsAgo(n int) string {
	now := time.Now().UTC()
	return now.AddDate(0, -n, 1-now.Day()).Format("2006-01")
}

// An invocation without --month completes last month while an earlier month is still waiting.
func TestTimerRunsOpenMonthsConcurrently(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	l.serveStock()
	earlier, last := monthsAgo(2), monthsAgo(1)
	l.join(l.amend(earlier, "covers:", "deadline: 90d after MONTH\ncovers:"), founders()...)
	l.export(earlier, 28, "alice", "bob")
	l.export(last, 28, founders()...)
	address := fmt.Sprint("127.0.0.1:", clitest.FreePorts(t, 1))
	bob := l.launch("bob", "monthly", "--json").waitsFor(earlier)
	alice := l.launch("alice", "monthly", "--json", "--metrics", address).waitsFor(earlier)
	l.finish("run-"+last, l.launch("charlie", "monthly", "--json"))
	alice.says(last + " is done")
	bob.says(last + " is done")
	l.wantPlain(last, "run-"+last, founders()...)

	response, err := http.Get("http://" + address + "/metrics")
	clitest.Check(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	clitest.Check(t, err)
	for bank, value := range map[string]int{"alice": 0, "bob": 0, "charlie": 1} {
		want := fmt.Sprintf("riskprop_month_awaited{bank=%q,month=%q,party=\"alice\"} %d\n", bank, earlier, value)
		if !strings.Contains(string(page), want) {
			t.Errorf("no %s in\n%s", want, page)
		}
	}

	l.export(earlier, 28, "charlie")
	earlierOf := func(c *invocation) []riskprop.MonthOutcome {
		if o := c.ends(cli.StatusOK, "done"); o.Month != last {
			t.Errorf("%+v", o)
		}
		return decoded[struct{ Earlier []riskprop.MonthOutcome }](t, c.stdout.String()).Earlier
	}
	for _, c := range []*invocation{l.launch("charlie", "monthly", "--json"), alice, bob} {
		if got := earlierOf(c); len(got) != 1 || got[0].Month != earlier || got[0].State != "done" {
			t.Errorf("%+v", got)
		}
	}
	l.wantPlain(earlier, "run-"+earlier, founders()...)
	l.wantNoRecords(func() {
		if got := earlierOf(l.launch("alice", "monthly", "--json")); got != nil {
			t.Errorf("%+v is still open", got)
		}
	})
}

func TestOpenBefore(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	l := newLeague(t, "--from", monthsAgo(4))
	want := func(when string, ago ...int) {
		t.Helper()
		var months []string
		for _, n := range ago {
			months = append(months, monthsAgo(n))
		}
		if got := l.month("alice", "last").OpenBefore(); !slices.Equal(got, months) {
			t.Errorf("%s: %q, want %q", when, got, months)
		}
	}
	name := monthsAgo(3)
	record := func(fields string) {
		l.write("alice/data/"+name+"/alice/monthly.json", `{"version": 1, "export": "e"`+fields+"}")
	}
	// passed sets the month's deadline to the given number of days ago.
	passed := func(days int) {
		end, _ := time.Parse("2006-01", monthsAgo(2))
		deadline := fmt.Sprintf("deadline: %dd after MONTH\ncovers:", int(time.Since(end).Hours()/24)-days)
		l.join(l.amend(monthsAgo(4), "covers:", deadline), "alice")
	}
	const prepared = `, "lessons": "t"`
	begun := prepared + `, "session": "run-` + name + `"`
	finished := begun + `, "labels": "l"`

	for n := range 6 {
		l.export(monthsAgo(n), 1, "alice")
	}
	want("only history")
	record("")
	want("prepared as history")
	record(prepared)
	want("from the first call on", 3, 2)
	l.remove("alice/exports/" + monthsAgo(2))
	want("neither export nor data", 3)
	record(begun + `, "announced": {"state": "spent"}`)
	want("spent")
	record(finished + `, "announced": {"state": "sent"}`)
	want("the others are yet to be told", 3)
	record(finished)
	want("finished")
	record(prepared + `, "session": "former-` + name + `", "labels": "l"`)
	want("finished under another name")
	record(finished)

	passed(-100)
	want("before the deadline, as a member", 4)
	passed(40)
	record(begun)
	want("begun, long after the deadline")
	passed(10)
	want("begun, soon after the deadline", 3)
	record(prepared)
	want("not begun by the deadline")

	passed(-10)
	want("the deadline is extended", 3)
	l.remove("alice/data")
	l.write("alice/alice-"+name+"-1.sent", fmt.Sprintf(`{"version": 1, "covers": %q, "session": "run-%[1]s"}`, name))
	want("erased after its run")
	record(finished)
	l.remove("alice/exports/" + name)
	l.join(l.invite("--repeat", name), "alice")
	want("repeated", 3)
}
