package analysis

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"os"
	"regexp"

	"riskprop/bus/disk"
	"riskprop/party/human"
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
	page, err := os.ReadFile(out.Path(ReportFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if marked := markSuperseded(page, by); !bytes.Equal(marked, page) {
		files = append(files, disk.File{Path: ReportFile, Data: marked})
	}
	_ = disk.Sweep(dir) // nothing may ever be written here again
	return out.Write(files...)
}

var supersededBanner = regexp.MustCompile(`\n<p id="superseded".*?</p>`)

// markSuperseded sets or removes the banner of a report. It edits the page, since the data from
// which to render it again may be gone.
func markSuperseded(page []byte, by string) []byte {
	page = supersededBanner.ReplaceAll(page, nil)
	if by == "" {
		return page
	}
	const banner = `<p id="superseded" class="warning" style="margin-bottom: 1rem; font-size: 1.15rem">` +
		`<strong>This report is superseded.</strong> The month was run again: use the report of the session %s.</p>`
	marked := fmt.Appendf(nil, "<main>\n"+banner, html.EscapeString(human.Printable(by)))
	return bytes.Replace(page, []byte("<main>"), marked, 1)
}
