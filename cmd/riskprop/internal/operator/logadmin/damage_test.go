package logadmin_test

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/bank/doctor"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
)

// A flipped bit in any kind of stream is detected by "log check" and by doctor, run as a member or
// as the operator. Restoring a backup repairs it.
func TestFlippedBit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for stream, c := range map[string]struct{ subject, check string }{
		"RISK":             {".all.bob.head", "read"},
		"RISK-HEADS-bob":   {".all.bob.head", "store"},
		"RISK-PARTS-bob":   {".alice.bob.", "store"},
		"RISK-PARTS-alice": {".all.alice.", "store"},
	} {
		t.Run(stream, func(t *testing.T) {
			t.Parallel()
			s := newBackedUpSite(t)
			s.Server.Shutdown()
			path := s.path(storedStreams + stream + "/msgs/1.blk")
			block, err := os.ReadFile(path)
			s.must(err)
			block[bytes.Index(block, []byte(c.subject))+100] ^= 1
			s.must(os.WriteFile(path, block, 0o600))
			s.Start(false)
			for name, want := range map[string][2]string{"alice": {c.check, "log check"}, "oscar": {"store", "log restore"}} {
				s.Configure(name)
				got := s.run("doctor", "--json", "--config="+name+".yaml")
				var report doctor.Report
				s.must(json.Unmarshal([]byte(got.Stdout), &report))
				found := false
				for _, f := range report.Findings {
					found = found || (f.Verdict == "FAILED" && f.Check == want[0] && strings.Contains(f.Remedy, want[1]))
				}
				if !found || got.Status != cli.StatusFailed {
					t.Errorf("%s: %s", name, got.Stderr)
				}
			}
			if got := s.log(cli.StatusEnded, "check", "--json"); !strings.Contains(got.Stderr, "of "+stream+":") ||
				!strings.Contains(got.Stdout, `"result":"damaged"`) {
				t.Error(got.Stderr)
			}
			s.lose("store")
			if got := s.log(cli.StatusOK, "restore", "--from=backups", "--json"); !strings.Contains(got.Stdout, `"result":"restored"`) {
				t.Error(got.Stdout)
			}
			s.mustRun("doctor", "--config=alice.yaml")
			s.mustRun("doctor", "--config=oscar.yaml")
		})
	}
}
