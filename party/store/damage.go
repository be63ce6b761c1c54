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
		return !isShorter(filepath.Join(dir, name), written[name].Size)
	})
	if len(damaged) == 0 {
		return nil
	}
	return fmt.Errorf("%s has missing or truncated files (%s)", dir, strings.Join(damaged, ", "))
}

// EditedData returns the paths of the files in the data folder dir that were edited without being
// shortened. To stay fast, it goes by size, and reads only an accounts file that is newer than the
// record.
func EditedData(dir string) (paths []string) {
	record, _ := ReadRecord(dir) // "riskprop monthly" reports a corrupt record
	recorded, _ := os.Stat(RecordFile(dir))
	for _, name := range DataFiles {
		path, written := filepath.Join(dir, name), record.Written[name]
		info, err := os.Stat(path)
		if err != nil || recorded == nil || written.Hash == "" || info.Size() < written.Size {
			continue
		}
		suspect := name == AccountsFile && info.ModTime().After(recorded.ModTime())
		if info.Size() > written.Size || (suspect && HashFile(path) != written.Hash) {
			paths = append(paths, path)
		}
	}
	return paths
}

// isShorter reports whether the file at path has fewer than size bytes. A missing file has none.
func isShorter(path string, size int64) bool {
	info, err := os.Stat(path)
	if err != nil {
		return size > 0 && errors.Is(err, fs.ErrNotExist)
	}
	return info.Size() < size
}
