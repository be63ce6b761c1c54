// Package local has the commands that read the data of all banks: demo and plain.
package local

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/riskprop"
)

// DemoOptions are those of the command demo.
type DemoOptions struct {
	Data     param.Folder `placeholder:"DIR" help:"Folder with a folder for each bank (default: an example that is built in)."`
	Out      param.Folder `placeholder:"DIR" help:"New folder for the results (default: scores, where they replace those before)."`
	Evidence string       `placeholder:"FILE" help:"Write the log to this new file, too, for riskprop audit."`
	Shared
}

// PlainOptions are those of the command plain.
type PlainOptions struct {
	Data param.Folder `required:"" placeholder:"DIR" help:"Folder with a folder for each bank."`
	Out  param.Folder `required:"" placeholder:"DIR" help:"New folder for the results."`
	Shared
}

// Shared has the flags of both commands.
type Shared struct {
	param.Model
	KeyBits   uint32  `default:"2048" help:"Bits of the shared key; below 2048 for tests only."`
	Threshold *uint32 `placeholder:"T" help:"Number of colluding banks that cannot decrypt; one more can (default: the largest number below half of the banks)."`
	ui.Format
}

// Run generates a key, propagates the banks' scores under encryption, and writes them.
func (o DemoOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	defer context.AfterFunc(ctx, func() { u.Note("stopping; a second interrupt ends the process at once") })()
	return o.run(ctx, u, riskprop.Local{Evidence: o.Evidence, Hooks: u.Hooks(logger)}, string(o.Data), o.Out.Results("scores"))
}

// Run computes on the pooled data what demo computes under encryption, after the same checks.
func (o PlainOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	return o.run(ctx, u, riskprop.Local{Plaintext: true, Hooks: u.Hooks(logger)}, string(o.Data), o.Out.Results(""))
}

func (o Shared) run(ctx context.Context, u *ui.UI, job riskprop.Local, data string, out disk.Output) error {
	start := time.Now()
	u.Show("  reading the data …")
	in, labels, report, err := o.prepare(&job, data, out)
	if err != nil {
		return err
	}
	for _, bank := range in.Banks() {
		u.Labels(labels[bank])
	}
	if job.Plaintext {
		u.Say("Risk of %d banks in %s, propagated in the clear on their pooled data.\n", len(in.Ledgers), in.Name)
	} else {
		u.Say("%d banks propagate risk through %s; none of them shows its data to another.\n", len(in.Ledgers), in.Name)
	}
	showInput(u, in)
	outcome, err := job.Run(ctx)
	if err != nil {
		return err
	}
	if job.Evidence != "" {
		u.Say("Wrote %s: check it with riskprop audit --file %s", job.Evidence, job.Evidence)
	}
	var files []disk.File
	for _, bank := range in.Banks() {
		result := outcome.Results[bank]
		result.Labels, report.Matching[bank] = labels[bank].ByID, result.Run.Matching
		files = append(files, result.Files(bank)...)
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := out.Write(files...); err != nil {
		return err
	}
	showResults(u, in.Banks(), outcome, report)
	u.Say("Wrote %s", out.Path("<bank>", config.ScoresFile))
	u.Say("Wrote %s", out.Path("<bank>", analysis.UnmatchedFile))
	u.Say("Wrote %s: open it in a browser", out.Path("<bank>", analysis.ReportFile))
	if !job.Plaintext {
		report.MaxError = new(in.LargestError(job.Parameters.Deltas(), scoresOf(in, outcome)))
		u.Say("Largest error against the plain computation on pooled data (only possible because this is example data): %.1e", *report.MaxError)
	}
	report.BytesWritten, report.Keygen = outcome.BytesWritten, outcome.Search
	report.Seconds = Seconds{outcome.Keygen.Seconds(), outcome.Propagate.Seconds(), outcome.Open.Seconds(), time.Since(start).Seconds()}
	return u.Report(report)
}

// prepare reads the data into the job, and checks everything that can be checked before a word is
// said of the run. The report has what is known by then.
func (o Shared) prepare(job *riskprop.Local, data string, out disk.Output) (*folders.Input, map[string]ledger.Labels, *Report, error) {
	p, err := o.Parameters()
	if err = cmp.Or(disk.CheckNew(job.Evidence), err); err != nil {
		return nil, nil, nil, err
	}
	in, err := folders.Read(data, p.Rules())
	if err != nil {
		return nil, nil, nil, err
	}
	key, _ := p.Keygen(len(in.Ledgers)) // the flags are checked on it, since in p a 0 selects the default
	if key.KeyBits = o.KeyBits; o.Threshold != nil {
		key.Threshold = *o.Threshold
	}
	p.KeyBits, p.Threshold = int(key.KeyBits), int(key.Threshold)
	_, err = p.Propagate(in.Periods())
	if err = cmp.Or(key.Validate(len(in.Ledgers)), err); err != nil {
		return nil, nil, nil, err
	}
	job.Parameters, job.Banks = p, make(map[string]riskprop.Data)
	labels := make(map[string]ledger.Labels)
	var paths []string
	for _, l := range in.Ledgers {
		if data != "" {
			if labels[l.Bank], err = analysis.ReadLabels(filepath.Join(data, l.Bank), l); err != nil {
				return nil, nil, nil, err
			}
		}
		job.Banks[l.Bank], paths = parsed{l}, append(paths, analysis.JointPaths(l.Bank)...)
	}
	return in, labels, &Report{
		KeyBits: key.KeyBits, Parties: len(in.Ledgers), Threshold: key.Threshold, Accounts: in.Accounts(), Transactions: in.Edges(),
		Periods: in.Periods(), Iterations: len(p.Delta), Matching: make(map[string][]analysis.Match),
	}, out.Check(paths...)
}

// parsed is data that were read with the job's rules already.
type parsed struct{ ledger *ledger.Ledger }

func (p parsed) Read(ledger.Rules, string, []string) (*ledger.Ledger, error) { return p.ledger, nil }
