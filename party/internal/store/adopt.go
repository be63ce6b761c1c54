package store

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/disk"
)

// AdoptState merges the bank's state files from the folder dir into its state folder, and returns
// how many it has copied. It changes nothing in dir, where another process may still rely on them.
// A folder that this user may not list is skipped.
func (b Bank) AdoptState(dir string) (copied int, err error) {
	other := Bank{Name: b.Name, State: dir}
	files, err := other.stateFiles("")
	if errors.Is(err, fs.ErrPermission) || resolve(dir) == resolve(b.State) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	paths := append(slices.Sorted(maps.Values(files)), other.ForgottenFile(), other.OutcomesFile())
	for _, from := range paths {
		to := filepath.Join(b.State, filepath.Base(from))
		switch suffix := filepath.Ext(from); {
		case suffix == sentSuffix:
			err = adoptSent(from, to)
		case suffix == watermarkSuffix:
			err = adoptWatermark(from, to)
		case suffix == holdSuffix, from == other.ForgottenFile(), from == other.OutcomesFile():
			err = copyNew(from, to)
		default:
			continue
		}
		if err == nil {
			copied++
		} else if !errors.Is(err, fs.ErrExist) && Exists(from) {
			return copied, err
		}
	}
	return copied, nil
}

// adoptWatermark copies a watermark, or advances an existing one for the same log. It returns
// fs.ErrExist if there is nothing to do.
func adoptWatermark(from, to string) error {
	source, sourceErr := Watermark{Path: from}.Read()
	target, targetErr := Watermark{Path: to}.Read()
	if cmp.Or(sourceErr, targetErr) != nil || source.Log != target.Log || source.Round <= target.Round {
		return copyNew(from, to) // a damaged one is copied too, so that it still stops its session
	}
	source.Path = to
	return source.Write()
}

// adoptSent copies the record of a run under the first free number, since each folder has numbered
// its own runs from 1. It returns fs.ErrExist if the record has been copied before.
func adoptSent(from, to string) error {
	record, err := readSmall(from, maxMark)
	if err != nil {
		return err
	}
	prefix := to[:strings.LastIndex(to, "-")+1]
	for number := 1; ; number++ {
		path := prefix + strconv.Itoa(number) + sentSuffix
		if err := disk.Create(path, record, disk.Secret); !errors.Is(err, fs.ErrExist) {
			return err
		}
		if present, err := readSmall(path, maxMark); err != nil || bytes.Equal(present, record) {
			return cmp.Or(err, fs.ErrExist)
		}
	}
}

// copyNew copies a file. If the target exists, the error wraps fs.ErrExist.
func copyNew(from, to string) error {
	if Exists(to) {
		return fs.ErrExist
	}
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return disk.Create(to, data, disk.Secret)
}
