package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"riskprop/party/dates"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// LabelFormatFile may lie beside a file of labels, and names its columns and words.
const LabelFormatFile = "labels.yaml"

const (
	maxLabelsFile = 256 << 20 // bytes
	maxLabelWords = 200       // in each list
)

// LabelSource says where a bank keeps its labels.
// It is exported for riskprop's own commands.
type LabelSource struct {
	Path    string   `json:"labels_file"`
	TrainOn []string `json:"train_on"` // more words for reported
	Monthly bool     `json:"-"`        // it is the one file for all months

	EveryLine bool   `json:"-"` // see [ledger.JournalFormat]
	Program   string `json:"-"` // the riskprop binary, which reads xlsx and Parquet; optional
}

// LabelsOf returns the source of the labels of a bank's folder: the file that its monthly.json
// names, which must exist, or else its labels.csv, .xlsx or .parquet, which need not.
func LabelsOf(dir string) LabelSource {
	record, err := store.PeekRecord(dir) // only monthly writes one, and reports damage
	s := LabelSource{Path: record.LabelsFile, TrainOn: record.TrainOn, Monthly: true}
	if s.Path == "" {
		s.Path, _ = os.Readlink(filepath.Join(dir, LabelsFile)) // as release 0.3.0 has named the file
	}
	if err != nil || s.Path == "" {
		return LabelSource{Path: inAnyFormat(filepath.Join(dir, LabelsFile))}
	}
	s.Path = filepath.FromSlash(s.Path)
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	if !filepath.IsAbs(s.Path) {
		s.Path = filepath.Join(dir, s.Path)
	}
	s.Path = inAnyFormat(s.Path)
	return s
}

var labelNames = []string{LabelsFile, "labels.xlsx", "labels.parquet"}

// labelFiles returns the files in a folder that have a usual name of labels, the preferred one first.
func labelFiles(dir string) (paths []string) {
	for _, name := range labelNames {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// inAnyFormat returns the path of labels or, if that is a missing labels.csv, .xlsx or .parquet, one
// of the others that lies in its place.
func inAnyFormat(path string) string {
	present := labelFiles(filepath.Dir(path))
	usual := slices.Contains(labelNames, filepath.Base(path))
	if !usual || present == nil || slices.Contains(present, filepath.Clean(path)) {
		return path
	}
	return present[0]
}

// Ignored warns of each other file of labels in a folder.
func (s LabelSource) Ignored(dir string) (warnings []string) {
	used, _ := os.Stat(s.Path) // reading reports the error
	for _, path := range labelFiles(dir) {
		if info, err := os.Stat(path); err == nil && !os.SameFile(info, used) {
			warnings = append(warnings, fmt.Sprintf("%s is not read: the labels are in %s; keep only one of them",
				path, s.Path))
		}
	}
	return warnings
}

// Load returns the journal, and an error for its bad lines. The journal is nil if it cannot be read,
// or if a folder has no labels.
func (s LabelSource) Load() (*ledger.Journal, error) {
	if _, err := os.Lstat(s.Path); errors.Is(err, fs.ErrNotExist) { // a dangling link is an error below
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

// Read returns the labels and the [LabelFormatFile], whose data are nil if there is none.
func (s LabelSource) Read() (labels, format ledger.File, err error) {
	labels.Name = s.Path
	format.Name = filepath.Join(filepath.Dir(s.Path), LabelFormatFile)
	labels.Data, err = ReadFile(s.Path, maxLabelsFile)
	if _, missing := os.Lstat(format.Name); err != nil || errors.Is(missing, fs.ErrNotExist) {
		return labels, format, err
	}
	format.Data, err = ReadFile(format.Name, maxFile)
	return labels, format, err
}

// Parse returns the journal in the files of [LabelSource.Read]. The error is about the format, or
// the child process that reads xlsx and Parquet.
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
		if err := m.verdict(nil); err != nil {
			return nil, err
		}
	}
	f.Dates = func(values []string) ledger.DateParser { return dates.NewColumn(layout, values).Day }
	if isTable(labels.Data) {
		return s.readTable(labels.Name, f)
	}
	return ledger.ReadJournal(labels, f), nil
}

func (m *mapping) labelFormat(f *ledger.JournalFormat) {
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

func (m *mapping) labelLayout() string {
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
