package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/month/step"
)

// CheckData returns an error if any of the named files in the data folder dir is missing or differs
// from what "riskprop monthly" wrote. It accepts a folder that has no valid record. Releases up to
// 0.10.0 used edited files, which their sessions and later months need as they are, so it only
// checks that the files of their months are not shorter.
func CheckData(dir string, names ...string) error {
	record, _ := ReadRecord(dir) // "riskprop monthly" reports a corrupt record
	if !record.Exists() {
		return nil
	}
	totals, err := DecodeTotals(dir)
	lostTotals := errors.Is(err, fs.ErrNotExist) || errors.Is(err, errInvalidTotals)
	written := record.Written
	if written == nil { // infer minimum sizes for releases up to 0.6.0
		written = map[string]step.File{AccountsFile: {Size: 1}, TransactionsFile: {Size: 1}}
		if record.Session == "" { // these releases let a session use a shortened file
			written[TransactionsFile] = step.File{Size: max(1, totals.Written.Bytes)}
		}
		if record.Trained != nil {
			written[ReasonsFile] = step.File{Size: 1}
		}
	}
	damaged := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		if name == TotalsFile {
			return !lostTotals
		}
		if hash := written[name].Hash; record.Checks > 0 && hash != "" {
			return !hasChanged(filepath.Join(dir, name), hash)
		}
		return !isShorter(filepath.Join(dir, name), written[name].Size)
	})
	if len(damaged) == 0 {
		return nil
	}
	return fmt.Errorf("%s has missing, truncated or edited files (%s)", dir, strings.Join(damaged, ", "))
}

// ChangedInputs returns the names of the input files in dir that are missing, new or changed,
// according to its totals file. Without hashes there, it finds only a shortened transactions file.
// It fails if the totals file is damaged, but not if it is missing.
func ChangedInputs(dir string) ([]string, error) {
	totals, err := DecodeTotals(dir)
	if errors.Is(err, errInvalidTotals) {
		return nil, err
	}
	written := totals.Written
	return slices.DeleteFunc(slices.Clone(InputFiles), func(name string) bool {
		if written.Hashes != nil {
			return !hasChanged(filepath.Join(dir, name), written.Hashes[name])
		}
		if name != TransactionsFile || written.Bytes == 0 {
			return true
		}
		now, ok := describeTable(filepath.Join(dir, name))
		return !ok || now.Size >= written.Bytes
	}), nil
}

// isShorter reports whether the file at path has fewer than size bytes. A missing file has none.
func isShorter(path string, size int64) bool {
	info, err := os.Stat(path)
	if err != nil {
		return size > 0 && errors.Is(err, fs.ErrNotExist)
	}
	return info.Size() < size
}
