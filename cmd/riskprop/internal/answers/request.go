package answers

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"

	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/human"
)

// RequestOptions are those of the command request write.
type RequestOptions struct {
	storedRun
	Case  []int        `required:"" placeholder:"N,…" help:"Numbers of the cases, as in report.html and cases.csv."`
	Out   param.Folder `required:"" placeholder:"DIR" help:"New folder for the requests."`
	All   bool         `help:"Ask about all counterparties that the cases have at other banks, not only those on the list."`
	Cases string       `placeholder:"FILE" help:"The cases.csv that has the numbers (default: that of the run)."`
	ui.Format
}

// Run writes a request to each bank that the cases ask.
func (o RequestOptions) Run(ctx context.Context, u *ui.UI) error {
	r, err := o.read(u)
	if err != nil {
		return err
	}
	cases := cmp.Or(o.Cases, filepath.Join(o.folder(), r.Run.FileName(analysis.CasesFile)))
	files, err := r.Requests(cases, o.Case, o.All)
	if err := cmp.Or(err, context.Cause(ctx)); err != nil {
		return err
	}
	out := o.Out.Results("")
	if err := out.Write(files...); err != nil {
		return err
	}
	var paths []string
	for _, f := range files {
		paths = append(paths, out.Path(f.Path))
		u.Say("Wrote %s", out.Path(f.Path))
	}
	u.Say("Nothing was sent. Read each request first: it tells the other bank that you are looking at these accounts.")
	return u.Report(map[string][]string{"files": paths})
}

// AskedOptions are those of the command request read.
type AskedOptions struct {
	storedRun
	File string `arg:"" help:"The CSV file of another bank's request."`
	ui.Format
}

// Run shows the accounts that a request names, with their cases.
func (o AskedOptions) Run(u *ui.UI) error {
	r, err := o.read(u)
	if err != nil {
		return err
	}
	if _, err := o.follow(r, ""); err != nil {
		return err
	}
	list, err := r.ReadRequest(o.File)
	if err != nil {
		return err
	}
	u.Say("The request names %s. What follows is confidential to %s, and is no answer.",
		human.Count(len(list), "account"), r.Run.Bank)
	for _, a := range list {
		sayAsked(u, r, a)
	}
	return u.Report(map[string][]*analysis.Asked{"accounts": list})
}

func sayAsked(u *ui.UI, r *analysis.Result, a *analysis.Asked) {
	standing := "not in the data of this run"
	if a.Known {
		standing = cmp.Or(string(a.Status), "no alert")
	}
	if a.Rank > 0 {
		standing += fmt.Sprintf(", rank %d of %d", a.Rank, len(r.Accounts))
	}
	u.Say("\n%s: %s", human.Printable(a.ID), standing)
	for _, reason := range a.Reasons {
		u.Say("- %s", reason)
	}
	u.Say("The request lists payments of %.2f, and our books have %.2f with the same accounts.", a.Listed, a.Booked)
	if math.Abs(a.Listed-a.Booked) > 0.005 || a.ListedFrom != a.BookedFrom {
		u.Say("The sums or the times differ. First payment: %s in the request, %s here. Check the month, the "+
			"currency, and that no spreadsheet has changed the ids.",
			human.Printable(cmp.Or(a.ListedFrom, "?")), cmp.Or(a.BookedFrom, "?"))
	}
	var list []analysis.Case
	for _, number := range a.Cases {
		list = append(list, r.Cases()[number-1])
	}
	u.Cases(list, 5)
}
