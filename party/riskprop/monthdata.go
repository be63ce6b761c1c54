package riskprop

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// The files that a month's folder has besides those of the command prepare.
const (
	monthRecordFile      = "monthly.json"
	preparedAccountsFile = "accounts-prepared.csv" // accounts.csv before learning
)

// historyMonths is how far a month looks back.
const historyMonths = 12

// monthRecord says what has been done in a month's folder. Each step is written after its files,
// except Session, which is written before anything is sent.
type monthRecord struct {
	Version  int      `json:"version"`
	Export   string   `json:"export"`             // digest of what was prepared; empty: no record
	Alarms   []string `json:"alarms,omitempty"`   // of that export
	Accepted string   `json:"accepted,omitempty"` // when a person accepted them

	Scored  string            `json:"scored,omitempty"`  // digest of what the initial scores are from
	Trained map[string]int    `json:"trained,omitempty"` // reports, by month
	Undated map[string]string `json:"undated,omitempty"` // by account: the month of a report without a date

	Session string `json:"session,omitempty"` // that has begun on these data
	Labels  string `json:"labels,omitempty"`  // digest of those in the report; empty: no results yet
}

func (r monthRecord) awaitsPerson() bool { return r.Alarms != nil && r.Accepted == "" }

// readMonthRecord returns the zero value if a folder has no record.
func readMonthRecord(dir string) (r monthRecord, err error) {
	path := filepath.Join(dir, monthRecordFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil && (json.Unmarshal(data, &r) != nil || r.Version != 1 || r.Export == "") {
		return monthRecord{}, fmt.Errorf("%s is damaged, or from a later release: restore it from a backup", path)
	}
	return r, err
}

func (r monthRecord) write(dir string) error {
	r.Version = 1
	data, _ := json.MarshalIndent(r, "", "  ") // texts and numbers can be encoded
	return disk.Output{Dir: dir, Private: true, Shared: true}.Write(disk.File{Path: monthRecordFile, Data: data})
}

func (w *monthWork) save() error { return w.record.write(w.folder(w.month)) }

func digestOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

func (m *Month) exportDir(month string) string { return filepath.Join(m.Config.Monthly.Exports, month) }

func (m *Month) dataDir(month string) string {
	dir, _ := m.Config.DataDir(schema.PropagateManifest{Covers: month}) // fails only without a month
	return filepath.Clean(dir)
}

// folder is dataDir, unless a dry run has prepared the month.
func (w *monthWork) folder(month string) string { return cmp.Or(w.staged[month], w.dataDir(month)) }

// earlierMonths returns those that the month looks back on, the latest first.
func (w *monthWork) earlierMonths() (months []string) {
	const layout = "2006-01"
	start, _ := time.Parse(layout, w.month) // LoadMonth has checked it
	for i := range historyMonths {
		months = append(months, start.AddDate(0, -1-i, 0).Format(layout))
	}
	return months
}

var errNoExport = errors.New("no export")

// exportDigest changes with the mapping, the bank codes, and the names, sizes and times of the files
// of a month's export. It opens none of these files.
func (m *Month) exportDigest(month string) (string, error) {
	dir := m.exportDir(month)
	if entries, err := os.ReadDir(dir); len(entries) == 0 && (err == nil || errors.Is(err, fs.ErrNotExist)) {
		return "", errNoExport
	}
	mapping, err := config.LoadMap(m.Config.Monthly.Mapping)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: draft it with riskprop prepare --suggest --bank %s %s", err, m.Config.Name, dir)
	}
	if err != nil {
		return "", err
	}
	if err := m.Config.Invitation.Complete(mapping, m.Config.Name, month); err != nil {
		return "", fmt.Errorf("%s: %w", m.Config.Monthly.Mapping, err)
	}
	listing, _ := json.Marshal(mapping) // a zone has no exported fields
	listing = fmt.Appendln(listing, mapping.Time.Zone, mapping.Time.ExportZone)
	export := os.DirFS(dir)
	err = fs.WalkDir(export, ".", func(name string, _ fs.DirEntry, err error) error {
		info, unread := fs.Stat(export, name)
		if unread == nil && !info.IsDir() {
			listing = fmt.Appendln(listing, name, info.Size(), info.ModTime().UnixNano())
		}
		return cmp.Or(err, unread)
	})
	if err != nil {
		return "", fmt.Errorf("the export in %s: %w", dir, err)
	}
	return digestOf(listing), nil
}

// earlierFolder returns the folder of an earlier month, which it prepares if there is only an
// export. It returns "" if there is neither, or if nobody has accepted the month's alarms.
func (w *monthWork) earlierFolder(ctx context.Context, month string) (string, error) {
	if _, err := os.Stat(w.folder(month)); err == nil {
		record, err := readMonthRecord(w.folder(month))
		if err != nil || record.awaitsPerson() {
			return "", err
		}
		return w.folder(month), nil
	}
	if _, err := w.exportDigest(month); errors.Is(err, errNoExport) {
		return "", nil
	}
	// No export has this digest, so a run of that month compares it with the one before.
	_, err := w.prepare(ctx, month, "", monthRecord{Export: "history"})
	return w.folder(month), err
}

// prepareMonth prepares the month's export, and compares it with the latest earlier month.
func (w *monthWork) prepareMonth(ctx context.Context, digest string) (err error) {
	if _, err := os.Stat(w.dataDir(w.month)); err == nil && w.record.Export == "" {
		return fmt.Errorf("%s was not made by monthly, and is not replaced: move it away, or use riskprop party",
			w.dataDir(w.month))
	}
	var previous string
	for _, month := range w.earlierMonths() {
		if previous, err = w.earlierFolder(ctx, month); previous != "" || err != nil {
			break
		}
	}
	if err != nil {
		return err
	}
	record := monthRecord{Export: digest}
	if digest == w.record.Export {
		record.Accepted = w.record.Accepted
	}
	w.record, err = w.prepare(ctx, w.month, previous, record)
	return err
}

// prepare runs the command prepare, completes the record, and replaces the month's folder at once.
func (w *monthWork) prepare(ctx context.Context, month, previous string, record monthRecord) (monthRecord, error) {
	if err := w.makeStage(); err != nil {
		return record, err
	}
	w.Hooks.Notify(Activity, "preparing %s", w.exportDir(month))
	out := filepath.Join(w.stage, month)
	messages, err := w.runPrepare(ctx, month, out, previous)
	if err != nil {
		w.warn(w.exportDir(month), messages)
		return record, cmp.Or(context.Cause(ctx), err)
	}
	dir := filepath.Join(out, w.Config.Name)
	var totals struct {
		Rows   map[string]int
		Alarms []struct{ Message string }
	}
	text, err := os.ReadFile(filepath.Join(dir, "totals.json"))
	if err := cmp.Or(err, json.Unmarshal(text, &totals)); err != nil {
		return record, err
	}
	for _, alarm := range totals.Alarms {
		record.Alarms = append(record.Alarms, alarm.Message)
		messages = slices.DeleteFunc(messages, func(m string) bool { return strings.Contains(m, alarm.Message) })
	}
	w.warn(w.exportDir(month), messages)
	compared := "There is no earlier month to compare it with."
	if previous != "" {
		compared = fmt.Sprintf("Alarms against the month before: %d.", len(record.Alarms))
	} else if month != w.month {
		compared = "It serves as an earlier month."
	}
	w.Hooks.Notify(Info, "Prepared %s: %d of %d rows count. %s", month, totals.Rows["kept"], totals.Rows["read"], compared)
	if err := record.write(dir); err != nil {
		return record, err
	}
	return record, w.install(month, dir)
}

// runPrepare converts an export in a child process, which gets neither the configuration nor the
// identity. It returns the child's warnings, or the problems that its error sums up.
func (w *monthWork) runPrepare(ctx context.Context, month, out, previous string) ([]string, error) {
	c := w.Config
	args := []string{"--quiet", "prepare", "--days", "--bank=" + c.Name, "--map=" + c.Monthly.Mapping,
		"--invitation=" + c.Consortium, "--month=" + month, "--out=" + out}
	if previous != "" {
		args = append(args, "--previous="+previous)
	}
	child := exec.CommandContext(ctx, cmp.Or(w.Program, "riskprop"), append(args, "--", w.exportDir(month))...)
	output, err := child.CombinedOutput()
	var messages []string
	for line := range strings.Lines(string(output)) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "riskprop: ")
		if text, failed := strings.CutPrefix(line, "error: "); failed && err != nil {
			err = w.discreet(errors.New(text), seeDetails)
		} else {
			messages = append(messages, strings.TrimPrefix(line, "warning: "))
		}
	}
	if err != nil {
		err = fmt.Errorf("the export of %s cannot be prepared: %w", month, err)
	}
	return messages, err
}

// install makes a prepared folder that of its month. It keeps the data on which a session has begun.
func (w *monthWork) install(month, prepared string) error {
	dir := w.dataDir(month)
	if w.DryRun {
		w.staged[month] = prepared
		return w.linkLabels(prepared, prepared)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return err
	}
	if err := w.linkLabels(prepared, dir); err != nil {
		return err
	}
	aside := prepared + ".old"
	if month == w.month && w.record.Session != "" {
		aside = dir + "." + w.record.Session
		w.Hooks.Notify(Info, "The data of %s move to %s.", w.record.Session, aside)
	}
	if err := os.Rename(dir, aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(prepared, dir); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(dir))
}

// linkLabels makes labels.csv in a folder a link to the one labels file, as seen from the path that
// the folder is going to have.
func (m *Month) linkLabels(dir, final string) error {
	resolve := func(path string) string {
		parent, _ := filepath.Abs(filepath.Dir(path))
		resolved, _ := filepath.EvalSymlinks(parent) // after an error the link dangles, which readers report
		return filepath.Join(resolved, filepath.Base(path))
	}
	target, err := filepath.Rel(resolve(final), resolve(m.Config.Monthly.Labels))
	if err != nil {
		return err
	}
	link := filepath.Join(dir, config.LabelsFile)
	if info, err := os.Lstat(link); err == nil && info.Mode().IsRegular() {
		return fmt.Errorf("%s has labels of its own: move them to %s, and remove the file or the mapping's label",
			final, m.Config.Monthly.Labels)
	}
	_ = os.Remove(link) // Symlink reports what is left
	return os.Symlink(target, link)
}

// readLabels reads the one labels file.
func (m *Month) readLabels() (ledger.File, error) {
	path := m.Config.Monthly.Labels
	data, err := os.ReadFile(path)
	if err != nil {
		err = fmt.Errorf("%w: restore the labels, or begin a file with the line id,label,date", err)
	}
	return ledger.File{Name: path, Data: data}, err
}

// stagePrefix returns the folder and the beginning of the names of the month's temporary folders.
func (w *monthWork) stagePrefix() (parent, prefix string) {
	return filepath.Dir(w.dataDir(w.month)), "." + w.Config.Name + ".preparing."
}

// makeStage makes a temporary folder beside the month's. Its name is new, since the child of a
// killed call may still be writing.
func (w *monthWork) makeStage() (err error) {
	if w.stage != "" {
		return nil
	}
	parent, prefix := w.stagePrefix()
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	w.stage, err = os.MkdirTemp(parent, prefix)
	return err
}

func (w *monthWork) removeStage() {
	if w.stage != "" {
		_ = os.RemoveAll(w.stage)            // or the next call removes it
		_ = os.Remove(filepath.Dir(w.stage)) // if it is empty
	}
}

// removeStages removes what killed calls have left.
func (w *monthWork) removeStages() {
	parent, prefix := w.stagePrefix()
	entries, _ := os.ReadDir(parent) // there may be none yet
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), prefix) {
			_ = os.RemoveAll(filepath.Join(parent, entry.Name())) // or the next call removes it
		}
	}
}
