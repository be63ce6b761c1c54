package analysis

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"riskprop/party/bank/store"
	"riskprop/party/human"
)

// DataFolder returns a stored run's input folder, for use with [Read]. The argument is the run's
// folder or its scores.csv.
func DataFolder(scores string) (string, error) {
	dir := Folder(scores)
	run, err := readRun(dir)
	if err != nil {
		return "", err
	}
	if run.DataFolder == "" {
		return "", fmt.Errorf("the run in %s does not record its data folder: specify it with --data", dir)
	}
	data := filepath.FromSlash(run.DataFolder)
	if !filepath.IsAbs(data) {
		data = filepath.Join(dir, data)
	}
	data = store.KeptFor(data, run.lastAttempt())
	if _, err := os.Stat(data); errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("cannot find the data for the run in %s at %s: specify the folder with --data",
			dir, human.Printable(data))
	}
	return data, nil
}

// relativePath returns the path from one folder to another, which stays valid if both move
// together. It returns "" if a folder is unknown, and an absolute path if they are on different
// drives.
func relativePath(from, to string) string {
	if from == "" || to == "" {
		return ""
	}
	base, baseErr := filepath.Abs(from)
	target, targetErr := filepath.Abs(to)
	if errors.Join(baseErr, targetErr) != nil {
		return ""
	}
	path, err := filepath.Rel(base, target)
	if err != nil {
		path = target
	}
	return filepath.ToSlash(path)
}
