package riskprop

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/cache"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/schema"
)

// The files that riskprop writes into each kind of folder. The first identifies the folder.
var (
	dataFiles = []string{monthRecordFile, "accounts.csv", "transactions.csv", "margin.csv", "adjacent.csv",
		"reasons.csv", "unscaled.csv", "totals.json"}
	cacheFiles = []string{"ledger", "features"}
	runFiles   = []string{analysis.RunFile, "scores.csv", "scores-unranked.csv", "cases.csv", "unmatched.csv",
		"cases.graphml", "report.html", "alerts.json", "earned.json"}
	localFiles = []string{analysis.RunFile, "local-scores.csv", "local-cases.csv", "local-cases.graphml",
		"local-report.html", "local-alerts.json", "local-earned.json"}

	temporaryEntry = regexp.MustCompile(`^\.(.+?)(\.riskprop-[A-Z2-7]{10}\.(tmp|lock)|(\.\d+)?\.tmp)$`)
)

// surveyor finds the files of forgotten months.
type surveyor struct {
	*Month
	Erasure
	months map[string]string // of the stored runs, by session
	errs   []error
}

// survey lists a bank's files of some months. A folder that cannot be read is an error.
func (m *Month) survey(months config.Forgotten) (*Erasure, error) {
	s := surveyor{Month: m, months: make(map[string]string),
		Erasure: Erasure{months, []ErasedPath{}, []string{}, []RemainingPath{}}}
	for _, month := range m.dataMonths() {
		if months.Has(month) {
			s.data(month)
		} else {
			s.margins(month)
		}
	}
	s.besideData()
	if m.Config.Scores != "" {
		s.runs()
	}
	s.state()
	if m.Config.Monthly != nil {
		for _, name := range s.list(m.Config.Monthly.Exports) {
			if months.Has(monthIn(name)) {
				s.leave(m.exportDir(name), "export")
			}
		}
	}
	if err := errors.Join(s.errs...); err != nil {
		return nil, fmt.Errorf("nothing was deleted, since a folder cannot be searched: %w", err)
	}
	slices.SortStableFunc(s.Deleted, func(a, b ErasedPath) int { return cmp.Compare(a.Month, b.Month) })
	return &s.Erasure, nil
}

func monthIn(name string) string { return config.Month(schema.PropagateManifest{Session: name}) }

// dataMonths returns the months that can have a folder of data, oldest first.
func (m *Month) dataMonths() (months []string) {
	const century = 1200
	for _, month := range slices.Backward(monthsBefore(dates.Month(time.Now().AddDate(1, 0, 0)), century)) {
		dir := m.dataDir(month)
		_, err := os.Stat(filepath.Dir(dir))
		if dir != filepath.Clean(m.Config.Data) && !errors.Is(err, fs.ErrNotExist) {
			months = append(months, month)
		}
	}
	return months
}

// dataFolders returns the folder of a month, and those that are kept for its earlier sessions.
func (m *Month) dataFolders(month string) (dirs []string, err error) {
	parent, base := filepath.Split(m.dataDir(month))
	entries, err := os.ReadDir(filepath.Clean(parent))
	for _, entry := range entries {
		if entry.Name() == base || strings.HasPrefix(entry.Name(), base+".") {
			dirs = append(dirs, filepath.Join(parent, entry.Name()))
		}
	}
	return dirs, err
}

// list returns the names in a folder, which may be missing.
func (s *surveyor) list(dir string) (names []string) {
	entries, err := os.ReadDir(dir)
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		s.errs = append(s.errs, err)
	}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func (s *surveyor) leave(path, kind string) {
	s.Remaining = append(s.Remaining, RemainingPath{Path: path, Kind: kind})
}

// add lists a path for deletion.
func (s *surveyor) add(month, path string, files ...string) {
	erased := ErasedPath{Month: month, Path: path, files: files}
	for _, file := range files {
		_ = filepath.Walk(file, func(_ string, info fs.FileInfo, err error) error { // only for the size
			if err == nil && info.Mode().IsRegular() {
				erased.Bytes += info.Size()
			}
			return nil
		})
	}
	s.Deleted = append(s.Deleted, erased)
}

// own returns riskprop's entries in one of its folders, and lists the others as foreign. The record
// that identifies the folder comes last, so that a later call can complete the deletion.
func (s *surveyor) own(dir string, written []string) (files []string, all bool) {
	all = true
	for _, name := range s.list(dir) {
		path := filepath.Join(dir, name)
		kind := typeOf(path)
		switch {
		case kind.IsRegular() && name == written[0]:
			files = append(files, path)
		case kind.IsRegular() && slices.Contains(written, temporaryEntry.ReplaceAllString(name, "$1")),
			kind == fs.ModeSymlink && name == config.LabelsFile: // as release 0.3.0 named the labels
			files = slices.Insert(files, 0, path)
		case kind.IsDir() && path == cache.Dir(dir):
			entries, all := s.own(path, cacheFiles)
			if all {
				entries = append(entries, path)
			}
			files = slices.Concat(entries, files)
		default:
			all = false
			s.leave(path, "foreign")
		}
	}
	return files, all
}

func typeOf(path string) fs.FileMode {
	info, err := os.Lstat(path)
	if err != nil {
		return fs.ModeIrregular
	}
	return info.Mode().Type()
}

// folder lists riskprop's entries in one of its folders for deletion.
func (s *surveyor) folder(month, dir string, written []string) {
	if files, all := s.own(dir, written); files != nil || all {
		s.add(month, dir, files...)
	}
}

// hasBegun reports whether the bank has a watermark of a session.
func (s *surveyor) hasBegun(session string) bool {
	text, _ := os.ReadFile(filepath.Join(s.Config.State, s.Config.Watermark(schema.Propagate, session)))
	_, err := fmt.Sscanf(string(text), "%s %d %x\n", new(string), new(int), new([]byte))
	return err == nil
}

func (s *surveyor) data(month string) {
	main := s.dataDir(month)
	parent := filepath.Dir(main)
	for _, name := range s.list(parent) {
		dir := filepath.Join(parent, name)
		record, _ := readMonthRecord(dir) // a damaged one shows nothing
		session, kept := strings.CutPrefix(dir, main+".")
		empty := typeOf(dir).IsDir() && s.list(dir) == nil
		switch {
		case dir == main && (record.Exists() || empty), dir == s.beside(month, replacedFolder),
			kept && session != "" && (record.Session == session || record.Failed == session),
			kept && empty && s.hasBegun(session):
			s.folder(month, dir, dataFiles)
		case dir == s.beside(month, discardedFolder):
			s.add(month, dir, dir)
		case strings.HasPrefix(name, ".stage.riskprop-"): // swept
		case strings.Contains(dir, month):
			s.leave(dir, "foreign")
		}
	}
}

// besideData lists what is named after a forgotten month, beside the months' folders.
func (s *surveyor) besideData() {
	prefix, _, _ := strings.Cut(s.dataDir("0000-01"), "0000-01")
	for _, name := range s.list(filepath.Dir(prefix)) {
		path := filepath.Join(filepath.Dir(prefix), name)
		month := monthIn(name)
		if s.Forgotten.Has(month) && !(isFolder(path) && strings.HasPrefix(filepath.Dir(s.dataDir(month))+"/", path+"/")) {
			s.leave(path, "foreign")
		}
	}
}

// margins names the files of a kept month that can have payments of a forgotten neighbour.
func (s *surveyor) margins(month string) {
	if !s.Forgotten.Has(dates.AddMonths(month, -1)) && !slices.Contains(s.Forgotten.Except, month) {
		return
	}
	dirs, _ := s.dataFolders(month) // nothing is deleted there
	for _, dir := range dirs {
		for _, name := range []string{config.MarginFile, config.AdjacentFile} {
			if path := filepath.Join(dir, name); exists(path) {
				s.leave(path, "margin")
			}
		}
	}
}

func (s *surveyor) runs() {
	for _, parent := range []string{s.Config.Scores, s.Config.LocalFolder("")} {
		for _, name := range s.list(parent) {
			dir := filepath.Join(parent, name)
			run := readRunHeader(filepath.Join(dir, analysis.RunFile))
			session := cmp.Or(run.Session, name)
			month := config.Month(schema.PropagateManifest{Session: session, Covers: run.Parameters["covers"]})
			s.months[session] = month
			local := dir == s.Config.LocalFolder(month)
			joint := dir == filepath.Join(s.Config.Scores, session) && schema.ValidateSession(session) == nil
			named := run.Bank == s.Config.Name
			switch {
			case month == "" && named:
				s.leave(dir, "undated")
			case !s.Forgotten.Has(month) && !s.Forgotten.Has(monthIn(name)):
			case !s.Forgotten.Has(month) || !isFolder(dir):
				s.leave(dir, "foreign")
			case local && (named && run.Session == "" || s.list(dir) == nil):
				s.folder(month, dir, localFiles)
			case joint && (named && run.Session != "" || run.Bank == "" && s.hasBegun(session)):
				s.folder(month, dir, runFiles)
			default:
				s.leave(dir, "foreign")
			}
		}
	}
}

// state lists watermarks and locks. The records of sent scores stay: they name no account, and show
// a session that the log has lost.
func (s *surveyor) state() {
	prefix := fmt.Sprintf("%s-%s-", s.Config.Name, schema.Propagate)
	for _, name := range s.list(s.Config.State) {
		path := filepath.Join(s.Config.State, name)
		session := strings.TrimSuffix(strings.TrimPrefix(name, prefix), filepath.Ext(name))
		month := cmp.Or(s.months[session], monthIn(session))
		own := name == s.Config.Watermark(schema.Propagate, session) && s.hasBegun(session) || path == s.lockFile(month)
		if own && typeOf(path).IsRegular() && s.Forgotten.Has(month) {
			s.add(month, path, path)
		}
	}
}
