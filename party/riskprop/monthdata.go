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

const monthRecordFile = "monthly.json"

// historyMonths is how far a month looks back.
const historyMonths = 12

// monthRecord says what has been done in a month's folder. The folder appears complete, with its
// record. Session is added before anything is sent, and Labels after the results are written.
type monthRecord struct {
	Version  int      `json:"version"`
	Export   string   `json:"export"`             // digest of what was prepared; empty: no record
	Alarms   []string `json:"alarms,omitempty"`   // of that export
	Accepted string   `json:"accepted,omitempty"` // when a person accepted them

	Lessons string            `json:"lessons,omitempty"` // digest of all else that the folder depends on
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

func (w *monthWork) save() error { return w.record.write(w.dir) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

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

// exportDigest changes with the mapping, the bank codes, and the names, sizes and times of the
// files of a month's export. It opens none of these files.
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
	listing := encodeMapping(mapping)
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

// earlierFolder returns the folder of an earlier month. If no session has used that, it prepares
// a new or changed export. It returns "" if there is nothing, or if alarms await a person.
func (w *monthWork) earlierFolder(ctx context.Context, month string) (string, error) {
	record, err := readMonthRecord(w.dataDir(month))
	if err != nil || w.staged[month] != "" {
		return w.folder(month), err
	}
	missing := !exists(w.dataDir(month))
	replaceable := missing || record.Export != "" && record.Session == ""
	digest, err := w.exportDigest(month)
	if replaceable && err != nil && !errors.Is(err, errNoExport) {
		return "", err
	}
	if replaceable && err == nil && digest != record.Export {
		record = monthRecord{Export: digest} // without Lessons, so a run of that month builds it anew
		dir, err := w.prepare(ctx, month, "", &record)
		if err == nil {
			err = w.install(month, dir, record, "")
		}
		return w.folder(month), err
	}
	if missing || record.awaitsPerson() {
		return "", nil
	}
	return w.folder(month), nil
}

// build makes the month's folder anew: it prepares the export, compares it with the latest earlier
// month, and learns.
func (w *monthWork) build(ctx context.Context, record monthRecord, l lessons) (err error) {
	old := w.record
	if exists(w.dir) && old.Export == "" {
		return fmt.Errorf("%s was not made by monthly, and is not replaced: move it away, or use riskprop party", w.dir)
	}
	w.record = record
	var previous string
	for _, month := range w.earlierMonths() {
		if previous, err = w.earlierFolder(ctx, month); err != nil {
			return err
		}
		if previous != "" {
			break
		}
	}
	dir, err := w.prepare(ctx, w.month, previous, &w.record)
	if err != nil {
		return err
	}
	if record.Export == old.Export && slices.Equal(w.record.Alarms, old.Alarms) {
		w.record.Accepted = old.Accepted
	}
	if w.Config.Monthly.Learn {
		if err := w.learn(ctx, dir, l); err != nil {
			return fmt.Errorf("cannot learn: %w", cmp.Or(context.Cause(ctx), w.discreet(err, seeDetails)))
		}
	}
	return w.install(w.month, dir, w.record, old.Session)
}

// prepare converts an export into a temporary folder, and adds its alarms to the record.
func (w *monthWork) prepare(ctx context.Context, month, previous string, record *monthRecord) (string, error) {
	w.Hooks.Notify(Activity, "preparing %s", w.exportDir(month))
	out := filepath.Join(w.stage, month)
	messages, err := w.runPrepare(ctx, month, out, previous)
	if err != nil {
		w.warn(w.exportDir(month), messages)
		return "", cmp.Or(context.Cause(ctx), err)
	}
	dir := filepath.Join(out, w.Config.Name)
	var totals struct {
		Rows   map[string]int
		Alarms []struct{ Message string }
	}
	text, err := os.ReadFile(filepath.Join(dir, "totals.json"))
	if err := cmp.Or(err, json.Unmarshal(text, &totals)); err != nil {
		return "", err
	}
	for _, alarm := range totals.Alarms {
		record.Alarms = append(record.Alarms, alarm.Message)
		messages = slices.DeleteFunc(messages, func(m string) bool { return strings.Contains(m, alarm.Message) })
	}
	w.warn(w.exportDir(month), messages)
	compared := "It is compared with no earlier month."
	if previous != "" {
		compared = fmt.Sprintf("Alarms against the month before: %d.", len(record.Alarms))
	}
	w.Hooks.Notify(Info, "Prepared %s: %d of %d rows count. %s",
		month, totals.Rows["kept"], totals.Rows["read"], compared)
	return dir, nil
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

// install makes a temporary folder that of its month.
func (w *monthWork) install(month, staged string, record monthRecord, session string) error {
	if w.DryRun {
		w.staged[month] = staged
		return nil
	}
	if err := record.write(staged); err != nil {
		return err
	}
	return w.replace(month, staged, session)
}

// replace moves a folder to the place of a month's. It keeps the present one if a session has
// begun on it.
func (w *monthWork) replace(month, with, session string) error {
	dir := w.dataDir(month)
	aside := filepath.Join(w.stage, month+".old")
	if err := errors.Join(os.MkdirAll(w.stage, 0o700), os.MkdirAll(filepath.Dir(dir), 0o700)); err != nil {
		return err
	}
	if session != "" {
		aside = dir + "." + session
		w.Hooks.Notify(Info, "The data of %s move to %s.", session, aside)
	}
	if err := os.Rename(dir, aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(with, dir); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(dir))
}

// linkLabels makes labels.csv in a month's folder a relative link to the one labels file.
func (m *Month) linkLabels(dir string) error {
	resolve := func(path string) string {
		path, _ = filepath.Abs(path)
		path, _ = filepath.EvalSymlinks(path) // after an error, Rel or the link's readers fail
		return path
	}
	labels := m.Config.Monthly.Labels
	link := filepath.Join(dir, config.LabelsFile)
	target, err := filepath.Rel(resolve(dir), resolve(filepath.Dir(labels)))
	if err != nil {
		return err
	}
	if info, err := os.Lstat(link); err == nil && info.Mode().IsRegular() {
		return fmt.Errorf("%s is no link: move its labels to %s, and remove it and any label in the mapping",
			link, labels)
	}
	_ = os.Remove(link) // Symlink reports what is left
	return os.Symlink(filepath.Join(target, filepath.Base(labels)), link)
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
