package monthreport

import (
	"path/filepath"
	"testing"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// An earlier month's edited scores are no input any more, but the digest that release 0.8.0
// recorded for them must still be recognized.
func TestDigestsOfEditedScores(t *testing.T) {
	dir := t.TempDir()
	c := &config.Party{Name: "a", Scores: dir, Data: filepath.Join(dir, "data", "MONTH"), Monthly: new(config.Monthly)}
	w := Writer{Config: c, Folders: &datadir.Folders{Config: c}, Notifier: new(notify.Notifier)}
	err := disk.Output{Dir: filepath.Join(dir, "run-2026-10")}.Write(
		disk.File{Path: "run.json", Data: []byte(`{"bank": "a", "session": "run-2026-10"}`)},
		disk.File{Path: "alerts.json", Data: []byte("{}")}, disk.File{Path: "scores.csv"})
	if err != nil {
		t.Fatal(err)
	}
	const inputs = "labels 0\nrun-2026-10 2\n"
	labels := &outcomes.Snapshot{Digest: "labels"}
	if got := w.InputsDigest("2026-11", labels); got != store.Digest([]byte(inputs)) {
		t.Errorf("the digest is %s", got)
	}
	if got := w.formerDigest("2026-11", labels); got != store.Digest([]byte(inputs+"resized\n")) {
		t.Errorf("the former digest is %s", got)
	}
}
