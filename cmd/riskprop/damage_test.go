package main

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/doctor"
)

// Both doctors and log check find a flipped bit in each kind of stream, and a backup cures it.
func TestFlippedBit(t *testing.T) {
	for stream, c := range map[string]struct{ subject, check string }{
		"RISK":             {".all.bob.head", "read"},
		"RISK-HEADS-bob":   {".all.bob.head", "store"},
		"RISK-PARTS-bob":   {".alice.bob.", "store"},
		"RISK-PARTS-alice": {".all.alice.", "store"},
	} {
		t.Run(stream, func(t *testing.T) {
			s := newLossSite(t)
			s.Server.Shutdown()
			path := "store/jetstream/RISKPROP/streams/" + stream + "/msgs/1.blk"
			block, err := os.ReadFile(path)
			s.must(err)
			block[bytes.Index(block, []byte(c.subject))+100] ^= 1
			s.must(os.WriteFile(path, block, 0o600))
			s.Start(false)
			for name, want := range map[string][2]string{"alice": {c.check, "log check"}, "oscar": {"store", "log restore"}} {
				s.Configure(name)
				got := runHere(t, "doctor", "--json", "--config="+name+".yaml")
				var report doctor.Report
				s.must(json.Unmarshal([]byte(got.stdout), &report))
				found := false
				for _, f := range report.Findings {
					found = found || f.Verdict == "FAILED" && f.Check == want[0] && strings.Contains(f.Remedy, want[1])
				}
				if !found || got.status != statusFailed {
					t.Errorf("%s: %s", name, got.stderr)
				}
			}
			if got := s.log(statusEnded, "check", "--json"); !strings.Contains(got.stderr, "of "+stream+":") ||
				!strings.Contains(got.stdout, `"result":"damaged"`) {
				t.Error(got.stderr)
			}
			s.lose("store")
			if got := s.log(statusOK, "restore", "--from=backups", "--json"); !strings.Contains(got.stdout, `"result":"restored"`) {
				t.Error(got.stdout)
			}
			mustRun(t, "doctor", "--config=alice.yaml")
			mustRun(t, "doctor", "--config=oscar.yaml")
		})
	}
}
