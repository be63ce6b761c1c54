package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/internal/step"
)

// CheckData returns an error if any of the named files in the data folder dir is missing or shorter
// than "riskprop monthly" wrote it. It accepts a folder that has no valid record.
func CheckData(dir string, names ...string) error {
	record, _ := ReadRecord(dir) // "riskprop monthly" reports a corrupt record
	if !record.Exists() {
		return nil
	}
	var totals Totals
	err := DecodeTotals(dir, &totals)
	lostTotals := errors.Is(err, fs.ErrNotExist) || errors.Is(err, errInvalidTotals)
	written := record.Written
	if written == nil { // infer minimum sizes for releases up to 0.6.0
		written = map[string]step.File{"accounts.csv": {Size: 1}, "transactions.csv": {Size: 1}}
		if record.Session == "" { // these releases let a session use a shortened file
			written["transactions.csv"] = step.File{Size: max(1, totals.Written.Bytes)}
		}
		if record.Trained != nil {
			written["reasons.csv"] = step.File{Size: 1}
		}
	}
	damaged := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		if name == totalsFile {
			return !lostTotals
		}
		return !isShorter(filepath.Join(dir, name), written[name].Size)
	})
	if len(damaged) == 0 {
		return nil
	}
	return fmt.Errorf("%s has missing or truncated files (%s)", dir, strings.Join(damaged, ", "))
}

// isShorter reports whether the file at path has fewer than size bytes. A missing file has none.
func isShorter(path string, size int64) bool {
	info, err := os.Stat(path)
	if err != nil {
		return size > 0 && errors.Is(err, fs.ErrNotExist)
	}
	return info.Size() < size
}

// HasWholeScores is like [Bank.HasScores] for r's session, but treats truncated files as lost.
func (b Bank) HasWholeScores(r step.Record) bool { return b.HasResults(r, scoresFile, runFile) }

// HasResults reports whether each of the named result files of r's session exists, and is neither
// empty nor shorter than r records.
func (b Bank) HasResults(r step.Record, names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		info, err := os.Stat(filepath.Join(b.RunDir(r.Session), name))
		return err != nil || info.Size() < max(1, r.Results[name])
	})
}

// RecordResults stores the sizes of the named result files of r's session in r.
func (b Bank) RecordResults(r *step.Record, names ...string) {
	if r.Results == nil {
		r.Results = make(map[string]int64)
	}
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(b.RunDir(r.Session), name)); err == nil {
			r.Results[name] = info.Size()
		}
	}
}
