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
	"time"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/schema"
)

// The entries that riskprop writes into the folder of a month's data, and into that of a run.
var (
	dataEntry = regexp.MustCompile(`^((accounts|transactions|margin|adjacent|reasons|unscaled)\.csv|` +
		`(totals|monthly)\.json|\.riskprop-cache)$`)
	runEntry = regexp.MustCompile(`^(` + analysis.LocalPrefix + `)?((scores|scores-unranked|cases|unmatched)\.csv|` +
		`cases\.graphml|report\.html|(run|alerts|earned)\.json)$`)
	temporaryEntry = regexp.MustCompile(`^\.(.+?)(\.riskprop-\w+\.(tmp|lock)|(\.\d+)?\.tmp)$`)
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
	if !errors.Is(err, fs.ErrNotExist) {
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

// folder divides a folder into riskprop's entries and others. The record that identifies the folder
// is deleted last.
func (s *surveyor) folder(month, dir string, written *regexp.Regexp, record string) {
	var files []string
	names := s.list(dir)
	for _, name := range names {
		path := filepath.Join(dir, name)
		_, noLink := os.Readlink(path)
		switch {
		case name == record:
			files = append(files, path)
		case noLink == nil && name == config.LabelsFile, // as release 0.3.0 has named the labels
			noLink != nil && written.MatchString(temporaryEntry.ReplaceAllString(name, "$1")):
			files = slices.Insert(files, 0, path)
		default:
			s.leave(path, "foreign")
		}
	}
	if files != nil || names == nil {
		s.add(month, dir, files...)
	}
}

func (s *surveyor) data(month string) {
	dirs, err := s.dataFolders(month)
	s.errs = append(s.errs, err)
	for _, dir := range dirs {
		if exists(filepath.Join(dir, monthRecordFile)) || isFolder(dir) && s.list(dir) == nil {
			s.folder(month, dir, dataEntry, monthRecordFile)
		} else {
			s.leave(dir, "foreign")
		}
	}
	for _, dir := range []string{s.beside(month, replacedFolder), s.beside(month, discardedFolder)} {
		if exists(dir) {
			s.add(month, dir, dir)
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
			switch {
			case month == "" && run.Bank == s.Config.Name:
				s.leave(dir, "undated")
			case !s.Forgotten.Has(month):
			case !isFolder(dir) || run.Bank != "" && run.Bank != s.Config.Name:
				s.leave(dir, "foreign")
			default:
				s.folder(month, dir, runEntry, analysis.RunFile)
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
		own := name == s.Config.Watermark(schema.Propagate, session) || path == s.lockFile(month)
		if own && s.Forgotten.Has(month) {
			s.add(month, path, path)
		}
	}
}
