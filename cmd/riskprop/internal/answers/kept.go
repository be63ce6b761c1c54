package answers

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/schema"
)

// kept lists the paths that a bank has, by month. The month "" has those that belong to none.
type kept struct {
	data, results map[string][]string
	errs          []error // of the folders that cannot be listed
}

func listKept(p *config.Party) kept {
	k := kept{data: make(map[string][]string), results: make(map[string][]string)}
	k.addData(p)
	for _, path := range k.list(p.Scores) {
		runs := []string{path}
		if path == p.LocalFolder("") {
			runs = k.list(path)
		}
		for _, run := range runs {
			month := config.Month(manifestOf(run))
			k.results[month] = append(k.results[month], run)
		}
	}
	return k
}

// addData adds each month's folder, those of its earlier runs, and the hidden ones of killed calls.
func (k *kept) addData(p *config.Party) {
	folder := func(month string) string {
		dir, _ := p.DataDir(schema.PropagateManifest{Covers: month}) // fails only without a month
		return filepath.Clean(dir)
	}
	const placeholder = "0000-01"
	prefix, _, monthly := strings.Cut(folder(placeholder), placeholder)
	if !monthly {
		k.data[""] = []string{prefix}
		return
	}
	for _, path := range k.list(filepath.Dir(prefix)) {
		rest := strings.TrimPrefix(path, prefix)
		month := rest[:min(len(rest), len(placeholder))]
		if !config.IsMonth(month) || k.data[month] != nil {
			continue
		}
		for _, beside := range k.list(filepath.Dir(folder(month))) {
			name := strings.TrimPrefix(filepath.Base(beside), ".")
			if strings.HasPrefix(name+".", filepath.Base(folder(month))+".") || strings.HasPrefix(name, "stage.") {
				k.data[month] = append(k.data[month], beside)
			}
		}
	}
}

// list returns the paths in a folder, which need not exist.
func (k *kept) list(dir string) (paths []string) {
	entries, err := os.ReadDir(dir)
	if err != nil && exists(dir) {
		k.errs = append(k.errs, err)
	}
	for _, entry := range entries {
		paths = append(paths, filepath.Join(dir, entry.Name()))
	}
	return paths
}

// manifestOf returns the session and month of some results. Without a readable run.json, the name
// of the folder stands in.
func manifestOf(dir string) schema.PropagateManifest {
	var run analysis.Run
	text, _ := os.ReadFile(filepath.Join(dir, analysis.RunFile)) // reading the run reports the error
	if json.Unmarshal(text, &run) != nil {
		return schema.PropagateManifest{Session: filepath.Base(dir)}
	}
	return schema.PropagateManifest{Session: run.Session, Covers: run.Parameters["covers"]}
}

// exists is true also for a dangling link and in case of doubt, so that reading reports the fault.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// holds reports whether a path is a folder with one of some files. A hidden folder is unfinished,
// and holds none.
func holds(path string, names ...string) bool {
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
