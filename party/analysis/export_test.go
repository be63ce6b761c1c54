package analysis

import (
	"riskprop/bus/disk"
	"riskprop/party/ledger"
)

// Draft returns a report with default options. A test may adjust it with the methods below until it
// first asks for the cases.
func Draft(r *Result) *Report { return NewReport(r, Options{}) }

func (r *Report) Labels() *ledger.Labels { return &r.labels }

func (r *Report) Limits() *Limits { return &r.limits }

func (r *Report) Freeze() { r.history.own = r.freeze(false, "") }

func (r *Report) Follow(path string) (err error) {
	r.history.previous, err = r.ReadPrevious(path, nil)
	return err
}

func (r *Report) ReadLabels() (err error) {
	r.labels, err = ReadLabels(r.Folder, r.ledger)
	return err
}

// Write writes the files returned by [Report.Files] to dir.
func (r *Report) Write(dir string) error {
	return disk.Output{Dir: dir, Private: true}.Write(r.Files("")...)
}

func (r *Report) Requests() Requests { return Requests{r} }

func (r *Report) renderer() renderer { return renderer{r} }
