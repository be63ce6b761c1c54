package audit

import (
	"path/filepath"
	"testing"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party/internal/evidence"
)

// save saves the log's heads to a file in folder and returns the file's contents.
func (c *monthFixture) save(folder string) (summary evidence.Summary, records []bus.Record) {
	path := filepath.Join(folder, "RISK.rpheads")
	noError(c.T, saveHeads(c.Context(), c.logAudit().replayer, path, "RISK"))
	f, err := evidence.OpenHeads(path, func(r bus.Record) error {
		r.Data = append([]byte(nil), r.Data...)
		records = append(records, r)
		return nil
	})
	noError(c.T, err)
	noError(c.T, f.Records.Close())
	return f.Summary, records
}

func TestSavedHeadsAreNeverLost(t *testing.T) {
	c, folder := newMonthFixture(t, "abc", ""), filepath.Join(t.TempDir(), "retired")
	expect := func(step string, files, records, replays int) {
		summary, saved := c.save(folder)
		paths, _ := filepath.Glob(filepath.Join(folder, "*"))
		if len(paths) != files || len(saved) != records || len(summary.Replays) != replays {
			t.Errorf("%s: %v with %d records and %+v", step, paths, len(saved), summary)
		}
	}
	expect("empty", 1, 0, 0)
	c.begin("abc", 1)
	expect("three heads, their manifests and an abort", 1, 7, 1)
	c.propose("ab", "")
	expect("grown", 1, 9, 1)
	c.log = mem.NewStore().Open(nil)
	expect("created anew", 1, 9, 1)
	c.propose("c", "")
	expect("diverged", 2, 1, 0)
}
