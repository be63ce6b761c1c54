package analysis

import (
	"bytes"
	"errors"
	"io/fs"

	"riskprop/bus/disk"
	"riskprop/party/analysis/internal/htmlreport"
	"riskprop/schema"
)

// Supersede marks the results in dir as superseded by those of the session by, in run.json and at
// the top of report.html. An empty by removes the mark. It writes only the files that change, so a
// second call completes one that was killed. Results that were deleted are no error.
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
		files = append(files, disk.File{Path: RunFile, Data: run.marshal()})
	}
	page, err := disk.ReadText(out.Path(ReportFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if marked := htmlreport.SetSuperseded(page, by); !bytes.Equal(marked, page) {
		files = append(files, disk.File{Path: ReportFile, Data: marked})
	}
	_ = disk.Sweep(dir) // nothing may ever be written here again
	return out.Write(files...)
}
