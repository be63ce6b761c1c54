package config

import (
	"fmt"
	"strings"
	"testing"
)

const neighbourhoodSession = "version: 2\nkind: propagate\nsession: run\nkey_session: keys\nmethod: neighbourhood\n"

func TestMethodSession(t *testing.T) {
	s, err := ParseSession("run.yaml", []byte(neighbourhoodSession+"min_amount: 12.5\nnoise: 0.05\nopen_share: 25%\n"))
	if err != nil {
		t.Fatal(err)
	}
	m := s.propagate
	if !m.Neighbourhood || m.Periods != 1 || m.MinAmount != 125_000 || m.Noise != 50_000 ||
		m.OpenShare != 250_000 || m.WeightBits != 48 {
		t.Errorf("%+v", m)
	}
	// An explicit default must give the same manifest as an omitted setting, or members could
	// disagree.
	short, _ := ParseSession("run.yaml", []byte(neighbourhoodSession))
	full, err := ParseSession("run.yaml", []byte(neighbourhoodSession+"periods: 1\nmin_amount: 0.00\nnoise: 0\nopen_share: 1\n"))
	if err != nil || full.Differences(nil, short.propagate.Fields()) != nil {
		t.Errorf("%+v, %v", full, err)
	}
}

func TestMethodSessionErrors(t *testing.T) {
	const flow = "kind: propagate\nsession: run\nkey_session: keys\ndelta: [0.5]\n"
	for _, line := range []string{"delta: 0.5", "iterations: 2", "rules: own_funds", "outside: income", "periods: 2",
		"noise: -0.1", "noise: 2", "noise: 5%", "noise: 0,05", "open_share: 0", "open_share: 25", "min_amount: -1", "min_amount: 1,000",
		"min_amount: 9000000000000000"} {
		checkRefused(t, neighbourhoodSession, line)
	}
	checkRefused(t, "version: 2\n"+flow[:len(flow)-len("delta: [0.5]\n")], "method: neighborhood")
	checkRefused(t, "version: 2\nperiods: 1\n"+flow, "open_share: 0.25")
	for _, line := range []string{"method: flow", "noise: 0.05", "min_amount: 1"} {
		checkRefused(t, "version: 1\nperiods: 1\n"+flow, line)
	}
}

// checkRefused checks that appending line to the session file text causes an error that gives the
// line's number and key.
func checkRefused(t *testing.T, text, line string) {
	t.Helper()
	key, _, _ := strings.Cut(line, ":")
	_, err := ParseSession("run.yaml", []byte(text+line+"\n"))
	place := fmt.Sprintf("run.yaml:%d", 1+strings.Count(text, "\n"))
	if err == nil || !strings.Contains(err.Error(), key) || !strings.HasPrefix(err.Error(), place) {
		t.Errorf("%s: %v", line, err)
	}
}

const alertSession = "version: 3\nkind: propagate\nsession: run\nmethod: neighbourhood\n"

func TestVersion3Session(t *testing.T) {
	c := testConsortium(t)
	for lines, want := range map[string][5]uint32{ // key bits, threshold, alert share, score bits, weight bits
		"":                                  {2048, 1, 0, 52, 48},
		"key_bits: 3072\nthreshold: 1\n":    {3072, 1, 0, 52, 48},
		"alert_share: 0.02\n":               {2048, 1, 20_000, 44, 40},
		"score_bits: 50\nalert_share: 2%\n": {2048, 1, 20_000, 50, 40},
	} {
		s, err := ParseSession("run.yaml", []byte(alertSession+lines))
		if err != nil {
			t.Fatalf("%q: %v", lines, err)
		}
		m, err := s.PropagateManifest(c, [32]byte{1})
		got := [5]uint32{m.KeyBits, m.Threshold, m.AlertShare, m.ScoreBits, m.WeightBits}
		if err != nil || got != want || m.Validate() != nil || s.KeySession() != "" {
			t.Errorf("%q: %+v, %v", lines, m, err)
		}
		if names := s.Differences(c, m.Fields()); names != nil {
			t.Errorf("%q differs from its manifest in %v", lines, names)
		}
	}
	s, err := ParseSession("run.yaml", []byte(alertSession+"threshold: 2\n"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.PropagateManifest(c, [32]byte{}); err == nil {
		t.Error("threshold 2 is accepted for three members")
	}
}

func TestVersion3SessionErrors(t *testing.T) {
	for _, line := range []string{"key_session: keys", "kappa: 80", "batch: 384", "trial_to: 4096", "threshold: 0",
		"alert_share: 0", "alert_share: 0.0000001", "alert_share: 2", "alert_share: -1%"} {
		checkRefused(t, alertSession, line)
	}
	for _, line := range []string{"noise: 0.05", "open_share: 0.25"} {
		checkRefused(t, alertSession+"alert_share: 0.02\n", line)
	}
	for _, line := range []string{"alert_share: 0.02", "key_bits: 2048", "threshold: 1"} {
		checkRefused(t, neighbourhoodSession, line)
		checkRefused(t, strings.Replace(alertSession, "version: 3", "version: 2", 1), line)
	}
	checkRefused(t, "version: 3\nsession: keys\n", "kind: keygen")
	const long = "version: 3\nkind: propagate\nsession: run\nperiods: 1\niterations: 20\ndelta: 0.5\n"
	for _, lines := range []string{"", "alert_share: 0.02\n"} {
		if _, err := ParseSession("run.yaml", []byte(long+lines)); err != nil {
			t.Error(err)
		}
		if _, err := ParseSession("run.yaml", []byte(long+lines+"key_bits: 512\n")); err == nil {
			t.Errorf("%q: a score that is longer than the key is accepted", lines)
		}
	}
}
