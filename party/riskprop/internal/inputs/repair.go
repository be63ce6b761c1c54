package inputs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/notify"
)

// describeFiles returns the value of step.Record.Written for the data in dir.
func describeFiles(dir string) map[string]step.File {
	files := make(map[string]step.File)
	for _, name := range store.DataFiles {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && name != store.TotalsFile {
			files[name] = step.File{Size: info.Size(), Hash: store.HashFile(path)}
		}
	}
	return files
}

// Repair makes sure that the needed files of the month's data are intact. If one is not, Repair
// builds the data again from the export, as [Builder.Build] does, and restores each damaged
// file that comes out as it was first written. It is therefore safe for data that a session has
// used. The caller must hold the month's lock.
func (b *Builder) Repair(ctx context.Context, training Training, late bool, needed ...string) error {
	return b.repair(ctx, b.Month, b.newScorer(b.asSent(training), late), needed)
}

// repair is like Repair for any month. s is nil for an earlier month, whose initial scores cannot be
// reproduced.
func (b *Builder) repair(ctx context.Context, month store.Month, s *scorer, needed []string) error {
	damage := store.CheckData(b.Folders.Dir(month), needed...)
	if damage == nil {
		return nil
	}
	if err := b.restoreFiles(ctx, month, s); err != nil {
		return fmt.Errorf("%w: restore them from a backup, since rebuilding them failed: %w", damage, err)
	}
	if store.CheckData(b.Folders.Dir(month), needed...) != nil {
		return fmt.Errorf("%w, which cannot be rebuilt safely from %s, since the export, mapping, labels or release "+
			"no longer give the same files: restore them from a backup of %s",
			damage, b.Exports.dir(month), b.Config.Store().DataDir(month))
	}
	repaired := "rebuilt them"
	if b.Folders.DryRun {
		repaired = "this dry run uses copies rebuilt"
	}
	b.Notifier.WarnOnce("%v; %s from the export", damage, repaired)
	return nil
}

// restoreFiles restores the damaged files of month that its export reproduces. A dry run restores
// them in a temporary copy of the month's folder.
func (b *Builder) restoreFiles(ctx context.Context, month store.Month, s *scorer) error {
	dir := b.Folders.Dir(month)
	record, err := b.Folders.Record(month)
	if files, _ := b.Exports.list(month); err != nil || files == nil { // any export will do if the hashes agree
		return err
	}
	stage, remove, err := b.stage(month)
	if err != nil {
		return err
	}
	if _, err := b.prepare(ctx, month, stage); err != nil {
		return err
	}
	fresh := filepath.Join(stage, b.Config.Name)
	if s != nil && store.CheckData(dir, store.AccountsFile, store.ReasonsFile, store.UnscaledFile) != nil {
		if err := s.score(ctx, fresh, new(step.Record)); err != nil {
			return cmp.Or(context.Cause(ctx), b.Notifier.Redact(err, notify.SeeDetails(month)))
		}
	}
	var files []disk.File
	for _, name := range store.DataFiles {
		if store.CheckData(dir, name) == nil {
			if path := filepath.Join(dir, name); b.Folders.DryRun && store.Exists(path) {
				files = append(files, copyOf(path, name))
			}
			continue
		}
		compared, want := name, record.Written[name].Hash
		// No session reads the totals, and they also depend on the previous month. They only have
		// to describe the same payments.
		if name == store.TotalsFile {
			compared = store.TransactionsFile
			want = writtenHash(record, dir, compared)
		}
		if want != "" && store.HashFile(filepath.Join(fresh, compared)) == want {
			file := copyOf(filepath.Join(fresh, name), name)
			if name == store.TotalsFile && record.Screened && record.Checks < step.CurrentChecks {
				file.Text = func(w io.Writer) error { return writeFormerTotals(w, fresh, record.Alarms) }
			}
			file.BeforeRename = func(rebuilt, path string) error { // an edit may have shortened the file
				return store.KeepData(path, rebuilt, path, record.Written[name], notify.Warn(b.Notifier.Hooks))
			}
			files = append(files, file)
		}
	}
	if !b.Folders.DryRun {
		defer remove()
		return disk.Output{Dir: dir, Private: true}.Write(files...)
	}
	out := disk.Output{Dir: filepath.Join(stage, "copy", b.Config.Name), Private: true}
	if err := out.Write(files...); err != nil {
		return err
	}
	b.Folders.Stage(month, out.Dir)
	return store.WriteRecord(out.Dir, record)
}

// writeFormerTotals writes the totals in dir with the caveats that an earlier release gave them.
// That release had other findings, and raised one of alarms for each.
func writeFormerTotals(w io.Writer, dir string, alarms alarm.List) error {
	totals, err := store.DecodeTotals(dir)
	if err != nil {
		return err
	}
	fresh := totals.Caveats
	totals.Caveats = nil
	for _, a := range alarms.OfKind(alarm.Doubt, alarm.Doubling) {
		c := store.Caveat{Kind: cmp.Or(a.Figure, config.OverlappingFiles), Message: a.Cause} // a Doubling has no name
		if at := slices.IndexFunc(fresh, func(other store.Caveat) bool { return other.Kind == c.Kind }); at >= 0 {
			c = fresh[at]
		}
		totals.Caveats = append(totals.Caveats, c)
	}
	return json.NewEncoder(w).Encode(totals)
}
