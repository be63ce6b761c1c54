package main

import (
	"encoding/json"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
)

// TestStoredFindings checks that the alarms and warnings in the month records of all releases are
// written back unchanged, that each alarm has a known kind, and that each warning is private.
func TestStoredFindings(t *testing.T) {
	t.Parallel()
	var alarms, warnings int
	for name, data := range storedRecords(t) {
		var texts struct{ Alarms, Warnings []string }
		var values struct {
			Alarms   alarm.List
			Warnings warning.List
		}
		clitest.Check(t, json.Unmarshal(data, &texts))
		clitest.Check(t, json.Unmarshal(data, &values))
		if !slices.Equal(values.Alarms.Texts(), texts.Alarms) || values.Alarms.OfKind(alarm.Unknown) != nil {
			t.Errorf("%s has the alarms %#v", name, values.Alarms)
		}
		if _, private := values.Warnings.Split(); !slices.Equal(private.Texts(), texts.Warnings) {
			t.Errorf("%s has the warnings %#v", name, values.Warnings)
		}
		alarms += len(texts.Alarms)
		warnings += len(texts.Warnings)
	}
	if alarms == 0 || warnings == 0 {
		t.Errorf("the fixtures have %d alarms and %d warnings, want some of each", alarms, warnings)
	}
}

// storedRecords returns the content of every monthly.json in the fixtures, by path.
func storedRecords(t *testing.T) map[string][]byte {
	t.Helper()
	all, err := filepath.Glob(releases + "/v*")
	clitest.Check(t, err)
	records := make(map[string][]byte)
	for _, release := range all {
		fixtures := openRelease(t, release)
		clitest.Check(t, fs.WalkDir(fixtures, ".", func(name string, _ fs.DirEntry, err error) error {
			if err == nil && path.Base(name) == "monthly.json" {
				records[path.Join(release, name)], err = fs.ReadFile(fixtures, name)
			}
			return err
		}))
	}
	return records
}
