package config

import (
	"fmt"

	"riskprop/party/bank/store"
	"riskprop/party/human"
)

// CheckComplete returns an error if the data folder dir is known to differ from what riskprop
// wrote. Call it before computing a new result. A stored result remains valid for the data that it
// was computed from.
func CheckComplete(dir string) error { return checkFiles(dir, store.InputFiles...) }

// FolderWarnings returns the warnings from [IgnoredFiles]. It also warns of changes like
// [CheckComplete], including in files that do not affect the scores.
func FolderWarnings(dir string) []string {
	warnings := IgnoredFiles(dir)
	if err := checkFiles(dir, store.DataFiles...); err != nil {
		return append(warnings, err.Error())
	}
	return warnings
}

// checkFiles returns an error if one of the named files differs from what "riskprop monthly" wrote,
// or an input file from what "riskprop prepare" wrote.
func checkFiles(dir string, names ...string) error {
	if err := store.CheckData(dir, names...); err != nil {
		return fmt.Errorf("%w: run riskprop monthly with that --month to rebuild them, or restore them from a backup",
			err)
	}
	if record, _ := store.ReadRecord(dir); record.Written != nil { // its hashes take precedence
		return nil
	}
	changed, err := store.ChangedInputs(dir)
	if err != nil {
		return fmt.Errorf("%w: restore it, or prepare the export again; "+
			"without that file, the others are used unchecked", err)
	}
	if len(changed) > 0 {
		return fmt.Errorf("%s is not as its %s records (%s): restore the folder, or prepare the export again; "+
			"if you changed it on purpose, run riskprop prepare --adopt %s",
			dir, store.TotalsFile, human.List(changed), human.ShellWord(dir))
	}
	return nil
}
