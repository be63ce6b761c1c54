package analysis

import (
	"bytes"
	"errors"
	"io/fs"

	"riskprop/bus/disk"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/party/bank/store"
	"riskprop/schema"
)

// Supersede marks the results in dir as superseded, in run.json and at the top of report.html. The
// by argument names the newer session; if it is empty, the mark is removed. Each file is checked
// separately and written only if it changes, so an interrupted call can be repeated. Missing files
// are not an error.
func Supersede(dir, by string) error {
	if err := schema.ValidateSession(by); err != nil && by != "" {
		return err
	}
	out := disk.Output{Dir: dir, Private: true, Shared: true}
	var files []disk.File
	run, err := readRun(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && run.SupersededBy != by {
		run.SupersededBy = by
		files = append(files, disk.File{Path: store.RunFile, Data: run.marshal()})
	}
	page, err := disk.ReadText(out.Path(store.ReportFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if marked := htmlreport.SetSuperseded(page, by); !bytes.Equal(marked, page) {
		files = append(files, disk.File{Path: store.ReportFile, Data: marked})
	}
	_ = disk.Sweep(dir) // remove stale temporary files now, as this may be the last write to dir
	return out.Write(files...)
}
