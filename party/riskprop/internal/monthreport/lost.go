package monthreport

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
)

func (w *Writer) tables(month store.Month) store.Tables {
	return store.Tables{Data: w.Config.Store().DataDir(month)}
}

// HasJointResult reports whether month is finished, and its scores.csv and run.json are still
// usable. The scores are read only if they may have changed.
func (w *Writer) HasJointResult(month store.Month, record step.Record) bool {
	if !record.Finished() {
		return false
	}
	run := store.ReadRun(w.Config.Store().RunDir(record.Session))
	if run.Err != nil && !errors.Is(run.Err, fs.ErrPermission) {
		return false
	}
	path := run.Path(config.ScoresFile)
	info, err := os.Stat(run.File())
	savedLater := err == nil && run.Written().After(info.ModTime()) // riskprop writes the scores first
	return (!savedLater && !w.tables(month).IsResized(path)) || w.hasUsableScores(month, path)
}

// scoresCheck identifies a scores.csv, and records whether it was usable.
type scoresCheck struct {
	path     string
	size     int64
	modified time.Time
	usable   bool
}

// cutRow matches a row of scores.csv that is still formatted as riskprop writes it, but has lost
// its line ending. Its last number may have lost digits too.
var cutRow = regexp.MustCompile(`^.*,\d\.\d{12},.*,[\d.]*$`)

// hasUsableScores reports whether the scores.csv at path still has all of month's scores, as it
// usually does after a spreadsheet has saved it.
func (w *Writer) hasUsableScores(month store.Month, path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	if c := w.checked; c.path == path && c.size == info.Size() && c.modified.Equal(info.ModTime()) {
		return c.usable
	}
	text, _ := os.ReadFile(path) // a file that cannot be opened is not lost, and refresh reports it
	lastLine := text[bytes.LastIndexByte(text, '\n')+1:]
	usable := bytes.ContainsRune(text, '\r') || !cutRow.Match(lastLine) // some spreadsheets omit the last CRLF
	if data := w.Config.Store().DataDir(month); usable {
		_, err = analysis.ReadWith(w.Folders.Cache(data), data, path)
		usable = !errors.Is(err, analysis.ErrUnusableScores)
	}
	w.checked = scoresCheck{path, info.Size(), info.ModTime(), usable}
	return usable
}

// hasReport reports whether the report and the cases of month's run in dir are whole.
func (w *Writer) hasReport(month store.Month, dir string) bool {
	page, _ := os.ReadFile(filepath.Join(dir, analysis.ReportFile))
	complete := bytes.HasSuffix(bytes.TrimSpace(page), []byte("</html>"))
	return complete && w.tables(month).HasAllLines(filepath.Join(dir, analysis.CasesFile))
}
