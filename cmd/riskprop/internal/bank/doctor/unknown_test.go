package doctor

import (
	"context"
	"os"
	"slices"
	"testing"

	"riskprop/bus/mem"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// A check that cannot be done must leave a finding.
func TestNoCheckIsSkippedSilently(t *testing.T) {
	s := newSite(t).start(true)
	s.Configure("alice")
	healthy, _ := s.check("alice")
	for _, one := range []struct {
		want string
		run  func(c *checker)
	}{
		{"room unknown", func(c *checker) {
			c.free = func(string) (int64, error) { return 0, testbed.ErrBroken }
			c.checkScores()
		}},
		{"version unknown", func(c *checker) {
			c.session = "missing.yaml"
			c.checkVersions(t.Context(), false)
		}},
		{"data FAILED", func(c *checker) {
			must(t, os.WriteFile("a file", nil, 0o600))
			c.party.Data = "a file/MONTH"
			c.party.Monthly = new(config.Monthly)
			c.checkData()
		}},
		{"keys FAILED", func(c *checker) {
			c.party.Keys = "keys [1]"
			must(t, os.Mkdir(c.party.Keys, 0o700))
			must(t, os.WriteFile(c.party.ShareFile("key"), []byte("damaged"), 0o600))
			c.checkKeys(t.Context())
		}},
		{"store unknown", func(c *checker) {
			c.id = s.IDs["alice"]
			log := mem.NewStore().Open(failSteps(func(step mem.Step) bool { return step.Op == mem.Get }))
			l, err := newLogCheck(c, log, func(context.Context) (rights, error) { return fakeRights{}, nil })
			must(t, err)
			l.checkPublish(t.Context())
			l.readHeads(t.Context(), false)
			l.checkLatest(t.Context())
		}},
	} {
		c := *healthy
		c.Report = Report{}
		one.run(&c)
		if !slices.ContainsFunc(c.Findings, func(f finding) bool { return f.Check+" "+string(f.Verdict) == one.want }) {
			t.Errorf("no %q in %v", one.want, c.Findings)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
