package store

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/schema"
)

// Inventory lists the bank's files for the months selected by include, plus results that have no
// month. To tell riskprop's folders from users' copies, it checks each folder's name against the
// monthly.json or run.json inside it, or against the session watermarks.
//
// Items are in deletion order: each folder precedes the watermark that identifies it. [Sent]
// records are omitted so that they survive deletion. They name no account, and they help to detect
// that a session is missing from the log.
func (b Bank) Inventory(include func(Month) bool) ([]Item, error) {
	v := inventory{Bank: b, include: include, months: make(map[string]Month)}
	months, err := b.Months()
	for _, m := range months {
		if include(m) {
			v.addData(m)
		}
	}
	if b.Scores != "" {
		v.addRuns()
	}
	v.protectRenamed()
	v.addState()
	v.dropOverlaps()
	return v.items, errors.Join(append(v.errs, err)...)
}

type inventory struct {
	Bank
	include func(Month) bool
	months  map[string]Month // month of each stored run, by session
	items   []Item
	errs    []error
}

func (v *inventory) addFolder(m Month, dir string, l layout) {
	item, err := l.classify(dir)
	item.Month = m
	item.Bytes = size(item.Own)
	for _, path := range item.Copies {
		v.addWhole(m, path)
	}
	v.items = append(v.items, item)
	v.errs = append(v.errs, err)
}

func (v *inventory) addWhole(m Month, path string) {
	v.items = append(v.items, Item{Month: m, Path: path, Own: []string{path}, Bytes: size([]string{path})})
}

func (v *inventory) addForeign(m Month, path string) {
	v.items = append(v.items, foreignItem(m, path))
}

// protectRenamed handles folders that a user has renamed and replaced with a symlink. If an item
// resolves into a foreign folder (see [Item]), it marks the item as foreign too. Deleting the item
// would otherwise delete files that are listed as the user's.
func (v *inventory) protectRenamed() {
	foreign := make(map[string]string) // the resolved path of each foreign folder
	for _, item := range v.items {
		if info, err := os.Lstat(item.Path); err == nil && info.IsDir() && item.isForeign() {
			foreign[item.Path] = resolve(item.Path)
		}
	}
	for i, item := range v.items {
		if item.isForeign() {
			continue
		}
		target := resolve(item.Path)
		for path, resolved := range foreign {
			if within(target, resolved) && !within(item.Path, path) {
				v.items[i] = foreignItem(item.Month, item.Path)
			}
		}
	}
}

// dropOverlaps drops foreign items that are listed twice or contain riskprop's own files. Such
// items arise if data, results and state share a folder. For example, the scan for results then
// lists the data as foreign.
func (v *inventory) dropOverlaps() {
	known, _ := v.SentFiles() // addState has reported the error
	for _, item := range v.items {
		if !item.isForeign() {
			known = append(known, item.Path)
		}
	}
	listed := make(map[string]bool)
	v.items = slices.DeleteFunc(v.items, func(item Item) bool {
		twice := listed[item.Path]
		listed[item.Path] = true
		inItem := func(path string) bool { return within(path, item.Path) }
		return item.isForeign() && (twice || slices.ContainsFunc(known, inItem))
	})
}

// hasBegun reports whether the bank has a valid propagation watermark for session.
func (v *inventory) hasBegun(session string) bool {
	_, err := v.Watermark(schema.Propagate, session).Read()
	return err == nil && schema.ValidateSession(session) == nil
}

// isEmpty reports whether dir is empty apart from staging folders, which a crash can leave behind.
func isEmpty(dir string) bool {
	item, err := layout{}.classify(dir)
	return err == nil && item.Foreign == nil
}

// hasOrphanCopies reports whether r's folder contains the kept copies of a removed local report.
func hasOrphanCopies(r Run) bool {
	item, _ := localLayout.classify(r.Dir) // an unreadable folder is treated as foreign
	return r.Missing() && item.Copies != nil
}

// hasOrphanOriginals reports whether r's folder contains originals, but none of the results in l.
// Releases up to 0.8.0 leave the originals behind when they delete the results.
func hasOrphanOriginals(r Run, l layout) bool {
	if !r.Missing() { // every sweep asks this of every run, so avoid listing the folder
		return false
	}
	item, _ := l.classify(r.Dir) // an unreadable folder is treated as foreign
	files := slices.DeleteFunc(item.Own, func(path string) bool { return filepath.Base(path) == checksumsFile })
	isOther := func(path string) bool { return filepath.Ext(path) != originalExt } // includes files being written
	return len(files) > 0 && !slices.ContainsFunc(files, isOther)
}

// addData adds month m's data folder, its siblings, and the siblings of its parent folders below
// the data root. Entries directly in the root are skipped unless their names contain m.
func (v *inventory) addData(m Month) {
	main := v.DataDir(m)
	for dir := main; dir != v.dataRoot() && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if !isFolder(filepath.Dir(dir)) {
			continue
		}
		paths, err := list(filepath.Dir(dir))
		v.errs = append(v.errs, err)
		for _, path := range paths {
			name := filepath.Base(path)
			switch {
			case path == dir && dir != main && isFolder(dir), staging.MatchString(name):
			case filepath.Dir(dir) == v.dataRoot() && !strings.Contains(name, string(m)):
			case path == v.hiddenDir(m, discardedFolder):
				v.addWhole(m, path)
			case v.isData(m, path):
				v.addFolder(m, path, dataLayout)
			default:
				v.addForeign(m, path)
			}
		}
	}
}

func (v *inventory) isData(m Month, dir string) bool {
	record, _ := ReadRecord(dir) // a damaged record is treated as missing
	session, kept := strings.CutPrefix(dir, v.KeptDir(m, ""))
	if kept && session != "" {
		return record.Session == session || record.Failed == session || (isEmpty(dir) && v.hasBegun(session))
	}
	return (dir == v.DataDir(m) && (record.Exists() || isEmpty(dir))) || dir == v.hiddenDir(m, replacedFolder)
}

func (v *inventory) addRuns() {
	runs, err := v.Results()
	v.errs = append(v.errs, err)
	shared := within(v.State, v.Scores) || within(v.Data, v.Scores)
	for _, r := range runs {
		name := filepath.Base(r.Dir)
		named := MonthOf(name, "")
		m := cmp.Or(r.Month(), named)
		own := r.Bank == v.Name
		atRunDir := r.Dir == v.RunDir(name) && isFolder(r.Dir)
		ownInPlace := own && r.InPlace()
		joint := atRunDir && (ownInPlace || (r.Err != nil && v.hasBegun(name)))
		if joint {
			v.addAttempts(name, r.Attempt, m)
		}
		unidentified := r.Err != nil && !shared && !strings.HasPrefix(name, ".")
		switch {
		case atRunDir && (m == "" || v.include(m)) && hasOrphanOriginals(r, runLayout):
			v.addFolder(m, r.Dir, runLayout)
		case m == "" && (own || unidentified):
			v.addForeign(m, r.Dir)
		case !v.include(m) && v.include(named) && !joint:
			v.addForeign(named, r.Dir)
		case !v.include(m):
		case joint:
			v.addFolder(m, r.Dir, runLayout)
		case r.Dir == v.LocalDir(m) && ((own && r.Local != nil) || isEmpty(r.Dir) || hasOrphanCopies(r) ||
			hasOrphanOriginals(r, localLayout)):
			v.addFolder(m, r.Dir, localLayout)
		default:
			v.addForeign(m, r.Dir)
		}
	}
}

// addAttempts records that the sessions from first to last belong to month m. If last is empty,
// first is the only attempt.
func (v *inventory) addAttempts(first, last string, m Month) {
	ids := schema.Attempts(first)
	for _, id := range ids[:1+max(0, slices.Index(ids, last))] {
		v.months[id] = m
	}
}

func (v *inventory) addState() {
	watermarks, err := v.Watermarks()
	v.errs = append(v.errs, err)
	for _, w := range watermarks {
		m := cmp.Or(v.months[w.Session], MonthOf(w.Session, ""))
		if w.Kind == schema.Propagate && v.include(m) && v.hasBegun(w.Session) {
			v.addWhole(m, w.Path)
		}
	}
	paths, _ := list(filepath.Clean(v.State)) // Watermarks already reported any error
	for _, path := range paths {
		key := strings.TrimPrefix(strings.TrimPrefix(filepath.Base(path), "."), v.Name+"-")
		session := strings.TrimSuffix(strings.TrimPrefix(key, schema.Propagate+"-"), lockSuffix)
		m := cmp.Or(v.months[session], MonthOf(strings.TrimPrefix(key, v.Name), ""))
		info, err := os.Lstat(path)
		if err != nil || !info.Mode().IsRegular() || !v.include(m) {
			continue
		}
		isLock := path == v.lockFile(string(m)) || path == v.lockFile(sessionLock(session))
		if (isLock && info.Size() == 0) || (path == v.exportFile(m) && v.ReadExport(m) != nil) {
			v.addWhole(m, path)
		}
	}
}

// Sweep removes temporary files left in riskprop's folders by killed invocations.
func (b Bank) Sweep() error {
	dirs := []string{b.State, b.Scores}
	if b.Scores != "" {
		dirs = append(dirs, b.LocalDir(""))
	}
	months, _ := b.Months() // best effort: skip months that cannot be listed
	for _, m := range months {
		dirs = append(dirs, filepath.Dir(b.DataDir(m)))
	}
	items, _ := b.Inventory(Month.Valid)
	for _, item := range items {
		if !item.isForeign() {
			dirs = append(dirs, item.Path, CacheDir(item.Path))
		}
	}
	var errs []error
	for _, dir := range dirs {
		if isFolder(dir) {
			errs = append(errs, disk.Sweep(dir))
		}
	}
	return errors.Join(errs...)
}

// Erase deletes riskprop's files for the months selected by include and returns their inventory. If
// a deletion fails, the rest of that month is kept so that a later invocation can resume. Other
// months are still erased.
func (b Bank) Erase(include func(Month) bool) ([]Item, error) {
	errs := []error{b.Sweep()}
	items, err := b.Inventory(include)
	if err != nil {
		return nil, err
	}
	failed := make(map[Month]bool)
	for _, item := range items {
		if failed[item.Month] || item.isForeign() {
			continue
		}
		err := item.remove()
		failed[item.Month] = err != nil
		errs = append(errs, err)
	}
	months, err := b.Months()
	for _, m := range months {
		if parent := filepath.Dir(b.DataDir(m)); include(m) && parent != b.dataRoot() {
			removeIfEmpty(parent)
		}
	}
	return items, errors.Join(append(errs, err)...)
}
