package config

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

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

const (
	maxLabelsFile = 256 << 20 // bytes
	maxLabelWords = 200       // maximum number of label values per outcome in labels.yaml
)

// LabelSource describes where a bank's labels are and how to read them.
type LabelSource struct {
	Path    string   `json:"labels_file"`
	TrainOn []string `json:"train_on"` // additional label values that mean "reported"
	Monthly bool     `json:"-"`        // whether Path is a single file shared by all months

	EveryLine bool   `json:"-"` // whether to keep lines labelled 0, "no" or similar; see [ledger.JournalFormat]
	Program   string `json:"-"` // optional path of the riskprop binary that converts xlsx and Parquet
	Saved     string `json:"-"` // optional path of monthly's copy of the outcomes; see [ledger.JournalFormat.Saved]
}

// LabelsOf locates the labels for the data folder dir. If monthly.json in dir names a labels file,
// [LabelSource.Load] requires that file to exist. Otherwise the labels are in an optional
// labels.csv, .xlsx or .parquet in dir.
func LabelsOf(dir string) LabelSource {
	record, err := store.PeekRecord(dir) // "riskprop monthly" reports a corrupt monthly.json
	s := LabelSource{Path: record.LabelsFile, TrainOn: record.TrainOn, Monthly: true}
	if s.Path == "" {
		s.Path, _ = os.Readlink(filepath.Join(dir, store.LabelsFile)) // release 0.3.0 stored the path as a symlink
	}
	if err != nil || s.Path == "" {
		return LabelSource{Path: resolveLabelFile(filepath.Join(dir, store.LabelsFile))}
	}
	bank, _, _ := strings.Cut(filepath.Base(dir), ".") // the folder is BANK or BANK.SESSION
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	s.Path = resolveLabelFile(recordedPath(dir, s.Path))
	s.Saved = recordedPath(dir, record.OutcomesFile)
	if record.OutcomesFile == "" { // for a month of an earlier release, try where "riskprop join" puts it
		s.Saved = store.Bank{Name: bank, State: filepath.Dir(s.Path)}.OutcomesFile()
	}
	return s
}

// recordedPath resolves a path from the monthly.json in dir.
func recordedPath(dir, path string) string {
	path = filepath.FromSlash(path)
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// labelFiles returns the files in dir that have a standard label file name, in order of preference.
func labelFiles(dir string) (paths []string) {
	for _, name := range store.LabelFiles {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// resolveLabelFile finds a labels file that was saved in another format. If path does not exist and
// its base name is in [store.LabelFiles], it tries the other names in the same folder. It returns
// the first file found, or else path.
func resolveLabelFile(path string) string {
	present := labelFiles(filepath.Dir(path))
	usual := slices.Contains(store.LabelFiles, filepath.Base(path))
	if !usual || present == nil || slices.Contains(present, filepath.Clean(path)) {
		return path
	}
	return present[0]
}

// Ignored returns a warning for each label file in dir other than s.Path.
func (s LabelSource) Ignored(dir string) (warnings []string) {
	used, _ := os.Stat(s.Path) // any error is reported when the file is read
	for _, path := range labelFiles(dir) {
		if info, err := os.Stat(path); err == nil && !os.SameFile(info, used) {
			warnings = append(warnings, fmt.Sprintf("%s is not read: the labels are in %s; keep only one of them",
				path, s.Path))
		}
	}
	return warnings
}

// Load reads and parses the labels. If some lines are invalid, it returns both the journal and an
// error. If the labels cannot be read, the journal is nil. For a missing file, Load returns an
// error if s.Monthly is set, and nil, nil if it is not.
func (s LabelSource) Load() (*ledger.Journal, error) {
	if _, err := os.Lstat(s.Path); errors.Is(err, fs.ErrNotExist) { // Lstat, so that a dangling symlink fails below
		if !s.Monthly {
			return nil, nil
		}
		return nil, fmt.Errorf("%w: restore the labels or, if the folder is a copy, remove its monthly.json, "+
			"which names them", err)
	}
	labels, format, err := s.Read()
	if err != nil {
		return nil, err
	}
	journal, err := s.Parse(labels, format)
	if err != nil {
		return nil, err
	}
	return journal, journal.Err()
}

// Read returns the contents of the labels file and the [store.LabelFormatFile]. format.Data is nil
// if the latter does not exist.
func (s LabelSource) Read() (labels, format ledger.File, err error) {
	labels.Name = s.Path
	format.Name = filepath.Join(filepath.Dir(s.Path), store.LabelFormatFile)
	labels.Data, err = ReadFile(s.Path, maxLabelsFile)
	if _, missing := os.Lstat(format.Name); err != nil || errors.Is(missing, fs.ErrNotExist) {
		return labels, format, err
	}
	format.Data, err = ReadFile(format.Name, maxFile)
	return labels, format, err
}

// Parse parses the files returned by [LabelSource.Read]. It returns an error if the format file is
// invalid, or if the child process that converts xlsx and Parquet files fails. Invalid lines in the
// labels are recorded in the journal instead.
func (s LabelSource) Parse(labels, format ledger.File) (*ledger.Journal, error) {
	f := ledger.JournalFormat{Words: make(map[string]string), OutcomesOnly: s.Monthly, EveryLine: s.EveryLine}
	for _, word := range s.TrainOn {
		f.Words[ledger.FoldWord(word)] = ledger.Reported
	}
	var layout string
	if format.Data != nil {
		m := parse(format.Name, format.Data, "columns", "layout", "encoding",
			ledger.Reported, ledger.Cleared, ledger.Open)
		m.labelFormat(&f)
		layout = m.labelLayout()
		if err := cmp.Or(m.doc.joined, m.verdict(nil)); err != nil {
			return nil, err
		}
	}
	f.Dates = func(values []string) ledger.DateParser { return dates.NewColumn(layout, values).Day }
	if s.Saved != "" {
		f.Saved = store.SavedEvents(s.Saved)
	}
	if isTable(labels.Data) {
		return s.readTable(labels.Name, f)
	}
	labels.Data = disk.DecodeUTF16(labels.Data)
	return ledger.ReadJournal(labels, f), nil
}

func (m *yamlMap) labelFormat(f *ledger.JournalFormat) {
	f.OutcomesOnly = true
	f.Encoding = m.textOr("encoding", "")
	m.check("encoding", tabular.CheckEncoding(f.Encoding))
	if m.has("columns") {
		columns := m.mapping("columns", "id", "label", "date")
		f.ID = columns.textOr("id", "")
		f.Label = columns.textOr("label", "")
		f.Date = columns.textOr("date", "")
	}
	for _, meaning := range []string{ledger.Reported, ledger.Cleared, ledger.Open} {
		if !m.has(meaning) {
			continue
		}
		m.texts(meaning, maxLabelWords, func(word string) error {
			word = ledger.FoldWord(word)
			if other := f.Words[word]; other != "" && other != meaning {
				return fmt.Errorf("this word already means %s: remove it from one list", other)
			}
			f.Words[word] = meaning
			return nil
		})
	}
}

var monthOnlyLayout = regexp.MustCompile(`^(M{2,4}[-/. ](YY){1,2}|(YY){1,2}[-/. ]?MM)$`)

func (m *yamlMap) labelLayout() string {
	layout := m.textOr("layout", "")
	if layout == "" || layout == "unix" || monthOnlyLayout.MatchString(layout) {
		return layout
	}
	layout, err := dateLayout(layout)
	if err != nil {
		m.refuse("layout", "this must be unix, or a date or month format such as DD.MM.YYYY or MMM-YY")
	}
	return layout
}
