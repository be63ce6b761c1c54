package logspec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

func amended(t *testing.T, v *config.Invitation, a config.Amendment) *config.Invitation {
	t.Helper()
	v, err := v.Amend(a)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// factsOf builds facts from one letter per monthly log of 2020: - absent, e empty, m mentioned, b
// begun, d done, s done and shrunk, u unreadable, U unreadable and shrunk, r retired.
func factsOf(letters string) facts {
	f := facts{map[string]jet.Stored{}, map[string]bool{}, map[string]map[string]progress{}}
	for i, letter := range letters {
		month := dates.AddMonths("2020-01", i)
		log := "L-" + month
		f.retired[log] = letter == 'r'
		if letter == '-' || letter == 'r' {
			continue
		}
		parts := jet.StreamState{Name: jet.PartsStream(log, "alice"), Member: "alice", Quota: int64(100 - i)}
		if letter == 's' || letter == 'U' {
			parts.Quota, parts.FormerQuota = 1, parts.Quota
		}
		f.stored[log] = jet.Stored{Streams: []jet.StreamState{parts}, Members: []string{"alice"}}
		if letter != 'u' && letter != 'U' {
			reached := map[rune]progress{'m': mentioned, 'b': begun, 'd': done, 's': done}
			f.months[log] = map[string]progress{month: reached[letter]}
		}
	}
	return f
}

// lettersOf returns the first letter of each log's state, or ! for a log that may be lost.
func lettersOf(plan []Log) (letters string) {
	for _, log := range plan {
		if log.MaybeLost {
			letters += "!"
		} else {
			letters += string(log.State[0])
		}
	}
	return letters
}

func TestDecide(t *testing.T) {
	s := testbed.NewSessions(t)
	monthly := config.Amendment{From: "2020-01", Log: "L-MONTH"}
	endless := amended(t, s.Invite(""), monthly)
	limited := amended(t, s.Invite("deadline: 50d after MONTH\n"), monthly)
	for name, c := range map[string]struct {
		v           *config.Invitation
		day         int // current day in August 2020
		facts, want string
		quota       int64
	}{
		"a new backlog":            {endless, 15, "--------", "ddduuudd", firstQuota},
		"the backlog moves on":     {endless, 15, "dbe---ee", "fddddudd", 93},
		"one bank cannot move it":  {endless, 15, "mmm---ee", "ddduuudd", 93},
		"last month does not":      {endless, 15, "eee---de", "ddduuufd", 93},
		"after retirement":         {endless, 15, "rr----ee", "rrdddudd", 93},
		"a gap is not filled":      {endless, 15, "s-ssssee", "fsffffdd", 93},
		"a lost recent log":        {endless, 15, "sssss-se", "fffff!fd", 93},
		"last month's log is lost": {endless, 15, "ssssss-e", "ffffff!d", 93},
		"all others are finished":  {endless, 1, "sssssss-", "fffffffd", 94},
		"next month is near":       {endless, 29, "ssssssse", "fffffffdd", 93},
		"this month is not over":   {endless, 28, "sssssssd", "fffffffd", 93},
		"unreadable logs stay":     {endless, 15, "Uussssse", "fdfffffd", 93},
		"deadlines":                {limited, 15, "-e--beee", "sfssfddd", 93},
		"another deadline passes":  {limited, 25, "-e--beee", "sfssffdd", 93},
		"a name for later": {amended(t, limited, config.Amendment{From: "2021-01", Log: "NEXT"}),
			15, "rrrrrsse", "rrrrrffdud", 93},
		"periods for later": {amended(t, limited, config.Amendment{From: "2021-01", Log: "L-YEAR"}),
			15, "rrrrrsse", "rrrrrffduu", 93},
	} {
		plan := decide(c.v, time.Date(2020, 8, c.day, 12, 0, 0, 0, time.UTC), factsOf(c.facts))
		// The leading "u" (unneeded) is the first edition's log. It is replaced and missing, like a
		// log retired by release 0.3.0.
		if got := lettersOf(plan); got != "u"+c.want || plan[0].NewQuota != c.quota {
			t.Errorf("%s: %s with the quota %d, want u%s with %d", name, got, plan[0].NewQuota, c.want, c.quota)
		}
	}
}

func TestPending(t *testing.T) {
	s := testbed.NewSessions(t)
	monthly := config.Amendment{From: "2020-01", Log: "L-MONTH"}
	endless := amended(t, s.Invite(""), monthly)
	limited := amended(t, s.Invite("deadline: 150d after MONTH\n"), monthly)
	repeated := amended(t, endless, config.Amendment{Repeat: "2020-06"})
	now := time.Date(2020, 12, 15, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		v    *config.Invitation
		age  int    // months since the first session
		logs string // as for factsOf, with ? for a missing log that is pending
	}{
		"the first day":                      {endless, 0, "eee???????ee"},
		"the first logs are lost":            {endless, 0, "---???????--"},
		"the operator lags":                  {endless, 0, "bbb???????ee"},
		"the operator keeps up":              {endless, 0, "bbbeee????ee"},
		"a log before a created one is lost": {endless, 0, "bbb--e????ee"},
		"a log before a used one is lost":    {endless, 0, "bbbb-b????ee"},
		"the last old log is lost":           {endless, 0, "bbbbbbbbb-be"},
		"a log was created by name":          {endless, 0, "bee????e??ee"},
		"and used":                           {endless, 0, "eee????b??ee"},
		"production has overtaken the pilot": {endless, 3, "beee???ebbbe"},
		"and a log of the backlog is lost":   {endless, 3, "bee-???ebbbe"},
		"a log that was once recent is lost": {endless, 3, "beee???-eeee"},
		"deadlines have passed":              {limited, 0, "------eee?ee"},
		"and passed after the start":         {limited, 3, "bbbbbb?-eeee"},
		"a repeat":                           {repeated, 0, "eee??-????ee"},
	} {
		began := make(map[string]time.Time)
		var want []string
		for i, letter := range c.logs {
			switch log := "L-" + dates.AddMonths("2020-01", i); letter {
			case 'b':
				began[log] = now.AddDate(0, -c.age, 0)
			case '?':
				want = append(want, log)
			}
		}
		f := factsOf(strings.ReplaceAll(c.logs, "?", "-"))
		existed := func(log string) bool { return f.exists(config.Log{Name: log}) }
		if got := Pending(c.v, now, existed, began); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

// Whichever months have run, a log is either pending or has been created by "log create".
func TestPendingAgreesWithDecide(t *testing.T) {
	v := amended(t, testbed.NewSessions(t).Invite(""), config.Amendment{From: "2020-01", Log: "L-MONTH"})
	now := time.Date(2020, 12, 15, 0, 0, 0, 0, time.UTC)
	random := rand.New(rand.NewPCG(1, 2))
	for range long.Count(10) {
		letters := []byte("------------")
		began := make(map[string]time.Time)
		for range 8 {
			for i, log := range decide(v, now, factsOf(string(letters)))[1:] {
				if log.State == Due && letters[i] == '-' {
					letters[i] = 'e'
				}
			}
			f := factsOf(string(letters))
			pending := Pending(v, now, func(log string) bool { return f.exists(config.Log{Name: log}) }, began)
			if len(pending) != strings.Count(string(letters), "-") {
				t.Fatalf("%s: the pending logs are %v", letters, pending)
			}
			if i := random.IntN(11); letters[i] == 'e' {
				letters[i] = 'b'
				began["L-"+dates.AddMonths("2020-01", i)] = now
			}
		}
	}
}

func TestReplacedLogFinishesWhenQuiet(t *testing.T) {
	v := amended(t, testbed.NewSessions(t).Invite(""), config.Amendment{From: "2020-01", Log: "NEXT"})
	now := time.Date(2020, 8, 1, 0, 0, 0, 0, time.UTC)
	for idle, want := range map[time.Duration]string{time.Hour: "dd", quietPeriod: "fd"} {
		stored := jet.Stored{Members: []string{"bob"}, Streams: []jet.StreamState{{Messages: 1, Last: now.Add(-idle)}}}
		plan := decide(v, now, facts{stored: map[string]jet.Stored{"RISK": stored}})
		got := fmt.Sprint(lettersOf(plan), plan[0].Members, plan[0].Auditors)
		if got != want+"[bob] [alice audrey charlie]" {
			t.Errorf("after %v: %s", idle, got)
		}
	}
}

// A first edition without --from covers all past months, but earlier months with no activity do not
// keep its log open.
func TestOpenMonthsOfAllHistory(t *testing.T) {
	v := testbed.NewSessions(t).Invite("")
	now := time.Date(2020, 8, 1, 0, 0, 0, 0, time.UTC)
	months := map[string]progress{"2020-02": mentioned, "2020-03": done}
	for from, want := range map[string]string{"": "2020-02 2020-04", "2020-01": "2020-01 2020-02 2020-04"} {
		log := config.Log{Name: "RISK", Months: config.Months{From: from, Until: "2020-04"}}
		if got := openMonths(v, log, now, nil, months); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("from %q: %v", from, got)
		}
	}
}

func TestOneBankCannotFinishAMonth(t *testing.T) {
	v := month.View{Phase: month.PhaseDone, Banks: []month.Bank{{Standing: month.Done}, {Standing: month.Silent}}}
	if got := progressOf(v); got != mentioned {
		t.Errorf("progress %d", got)
	}
}

// The backlog skips months that were added before one that has run.
func TestPendingMonthsBeforeTheFirstEdition(t *testing.T) {
	v := amended(t, testbed.NewSessions(t).Invite(""), config.Amendment{From: "2020-01", Log: "L-MONTH"})
	v = amended(t, v, config.Amendment{From: "2019-11"})
	now := time.Date(2020, 4, 15, 0, 0, 0, 0, time.UTC)
	existed := func(log string) bool { return log >= "L-2020-02" || log == "L-2019-11" }
	got := Pending(v, now, existed, map[string]time.Time{"L-2020-02": now})
	if want := []string{"L-2019-12"}; !slices.Equal(got, want) { // the log of 2020-01 is lost
		t.Errorf("got %v, want %v", got, want)
	}
}
