package prepare

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/party/bank/store"
	"riskprop/party/config"
)

// publish seals the banks' folders in stage and moves them to out, where they must be missing or
// empty. Each thus appears whole. On error, it moves them back.
func publish(ctx context.Context, stage, out string, list []convert.Folder) error {
	for _, f := range list {
		if err := store.Seal(filepath.Join(stage, f.Bank)); err != nil {
			return err
		}
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := disk.MakeFolder(out); err != nil {
		return err
	}
	for i, f := range list {
		to := filepath.Join(out, f.Bank)
		if info, err := os.Lstat(to); err == nil && info.IsDir() {
			_ = os.Remove(to) // fails unless the folder is empty, and then so does Rename
		}
		if err := os.Rename(filepath.Join(stage, f.Bank), to); err != nil {
			for _, moved := range list[:i] {
				err = errors.Join(err, os.Rename(filepath.Join(out, moved.Bank), filepath.Join(stage, moved.Bank)))
			}
			return fmt.Errorf("cannot write %s: %w", to, err)
		}
	}
	return disk.SyncFolder(out)
}

// adopt seals banks' folders again, so that their edited files are accepted.
func adopt(u *ui.UI, dirs []string) error {
	for _, dir := range dirs {
		if record, _ := store.ReadRecord(dir); record.Written != nil {
			return fmt.Errorf("%s belongs to riskprop monthly, which takes no edits: correct the export instead; "+
				"if this is a copy, delete its monthly.json first", dir)
		}
		if _, err := config.ReadBank(dir); err != nil {
			return err
		}
		err := store.Seal(dir)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s has no %s, so its files are used as they are", dir, store.TotalsFile)
		} else if err != nil {
			return err
		}
		u.Say("Adopted the files in %s as they are now.", dir)
	}
	return nil
}
