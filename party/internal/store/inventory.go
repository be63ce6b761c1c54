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

// Inventory lists what a bank has of some months, and its results without a month. It counts a
// folder as riskprop's only if the record in it, or a watermark, names that very folder.
//
// The items are in the order of deletion, in which no folder outlasts the watermark that names it.
// The records of sent scores are left out: they name no account, and show a session that the log
// has lost.
func (b Bank) Inventory(concerns func(Month) bool) ([]Item, error) {
	v := inventory{Bank: b, concerns: concerns, months: make(map[string]Month)}
	months, err := b.Months()
	for _, m := range months {
		if concerns(m) {
			v.addData(m)
		}
	}
	if b.Scores != "" {
		v.addRuns()
	}
	v.spareRenamed()
	v.addState()
	v.dropOverlaps()
	return v.items, errors.Join(append(v.errs, err)...)
}

type inventory struct {
	Bank
	concerns func(Month) bool
	months   map[string]Month // of the stored runs, by session
	items    []Item
	errs     []error
}

func (v *inventory) addFolder(m Month, dir string, l layout) {
	item, err := l.split(dir)
	item.Month = m
	item.Bytes = size(item.Own)
	v.items = append(v.items, item)
	v.errs = append(v.errs, err)
}

func (v *inventory) addWhole(m Month, path string) {
	v.items = append(v.items, Item{Month: m, Path: path, Own: []string{path}, Bytes: size([]string{path})})
}

func (v *inventory) addForeign(m Month, path string) {
	v.items = append(v.items, foreignItem(m, path))
}

// spareRenamed gives up each folder whose link leads into one that is listed as foreign. A person has
// renamed it, and what is listed as staying must stay.
func (v *inventory) spareRenamed() {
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

// dropOverlaps removes the foreign items that are riskprop's after all, or listed twice. They arise
// if the data, the results and the state share a folder, since each search sees the others' files.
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

// hasBegun reports whether the bank has a watermark of a propagation.
func (v *inventory) hasBegun(session string) bool {
	_, err := v.Watermark(schema.Propagate, session).Read()
	return err == nil && schema.ValidateSession(session) == nil
}

// isEmpty reports whether a folder has nothing but staging folders, as after a kill.
func isEmpty(dir string) bool {
	item, err := layout{}.split(dir)
	return err == nil && item.Foreign == nil
}

// addData adds the folders of a month's data, and all that lies beside them or their parents.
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
	record, _ := ReadRecord(dir) // a damaged one shows nothing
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
		joint := r.Dir == v.RunDir(name) && isFolder(r.Dir) && ((own && r.inPlace()) || (r.Err != nil && v.hasBegun(name)))
		if joint {
			v.months[name] = m
		}
		switch {
		case m == "" && (own || (r.Err != nil && !shared && !strings.HasPrefix(name, "."))):
			v.addForeign(m, r.Dir)
		case !v.concerns(m) && v.concerns(named) && !joint:
			v.addForeign(named, r.Dir)
		case !v.concerns(m):
		case joint:
			v.addFolder(m, r.Dir, runLayout)
		case r.Dir == v.LocalDir(m) && ((own && r.Local != nil) || isEmpty(r.Dir)):
			v.addFolder(m, r.Dir, localLayout)
		default:
			v.addForeign(m, r.Dir)
		}
	}
}

func (v *inventory) addState() {
	watermarks, err := v.Watermarks()
	v.errs = append(v.errs, err)
	for _, w := range watermarks {
		m := cmp.Or(v.months[w.Session], MonthOf(w.Session, ""))
		if w.Kind == schema.Propagate && v.concerns(m) && v.hasBegun(w.Session) {
			v.addWhole(m, w.Path)
		}
	}
	paths, _ := list(filepath.Clean(v.State)) // Watermarks has failed too
	for _, path := range paths {
		m := MonthOf(strings.TrimPrefix(strings.TrimPrefix(filepath.Base(path), "."), v.Name), "")
		info, err := os.Lstat(path)
		if err != nil || !info.Mode().IsRegular() || !v.concerns(m) {
			continue
		}
		if (path == v.lockFile(string(m)) && info.Size() == 0) || (path == v.exportFile(m) && v.ReadExport(m) != nil) {
			v.addWhole(m, path)
		}
	}
}

// Sweep removes the temporary files that killed calls have left in riskprop's folders.
func (b Bank) Sweep() error {
	dirs := []string{b.State, b.Scores}
	if b.Scores != "" {
		dirs = append(dirs, b.LocalDir(""))
	}
	months, _ := b.Months() // what cannot be listed cannot be swept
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

// Erase deletes riskprop's files of some months, and returns their inventory. A failure stops only
// its own month, and leaves what a later call needs to go on.
func (b Bank) Erase(concerns func(Month) bool) ([]Item, error) {
	errs := []error{b.Sweep()}
	items, err := b.Inventory(concerns)
	if err != nil {
		return nil, err
	}
	failed := make(map[Month]bool)
	for _, item := range items {
		if failed[item.Month] || item.isForeign() {
			continue
		}
		err := item.Remove()
		failed[item.Month] = err != nil
		errs = append(errs, err)
	}
	months, err := b.Months()
	for _, m := range months {
		if parent := filepath.Dir(b.DataDir(m)); concerns(m) && parent != b.dataRoot() {
			removeIfEmpty(parent)
		}
	}
	return items, errors.Join(append(errs, err)...)
}
