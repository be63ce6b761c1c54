package results

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"riskprop/party/config"
)

// storedPath is one of a bank's files or folders that may contain account IDs.
type storedPath struct {
	path string
	data string // input data folder if path holds results; otherwise empty
}

// listStored lists a bank's data and results by month, including copies that users have made. Paths
// that belong to no month have the key "".
func listStored(p *config.Party) (map[string][]storedPath, []error) {
	files := p.Store()
	stored := make(map[string][]storedPath)
	add := func(month, path, data string) { stored[month] = append(stored[month], storedPath{path, data}) }
	if !files.ByMonth() {
		add("", files.DataDir(""), "")
	}
	if _, err := os.Lstat(files.OutcomesFile()); err == nil {
		add("", files.OutcomesFile(), "")
	}
	months, err := files.Months()
	errs := []error{err}
	for _, month := range months {
		dirs, err := files.DataFolders(month)
		errs = append(errs, err)
		for _, dir := range dirs {
			add(string(month), dir, "")
		}
	}
	runs, err := files.Results()
	for _, run := range runs {
		data, _ := files.SessionData(run.Month(), run.LastAttempt()) // on error, use the configured folder
		add(string(run.Month()), run.Dir, cmp.Or(data, p.Data))
	}
	return stored, append(errs, err)
}

// containsAny reports whether the folder at path contains any of the named files. It returns false
// for hidden folders, which hold unfinished output.
func containsAny(path string, names ...string) bool {
	if name := filepath.Base(path); name[0] == '.' && strings.Trim(name, ".") != "" {
		return false
	}
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(path, name)); err == nil {
			return true
		}
	}
	return false
}
