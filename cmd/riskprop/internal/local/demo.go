package local

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/config"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/plain"
)

// DemoOptions are those of the command demo.
type DemoOptions struct {
	Data     files.Folder `placeholder:"DIR" help:"Folder with a folder for each bank (default: an example that is built in)."`
	Out      files.Folder `placeholder:"DIR" help:"New folder for the results (default: scores, where they replace those before)."`
	Evidence string       `placeholder:"FILE" help:"Write the log to this new file, too, for riskprop audit."`
	Parameters
}

// PlainOptions are those of the command plain.
type PlainOptions struct {
	Data files.Folder `required:"" placeholder:"DIR" help:"Folder with a folder for each bank."`
	Out  files.Folder `required:"" placeholder:"DIR" help:"New folder for the results."`
	Parameters
}

// Run generates a key, propagates the banks' scores and writes them. Messages are sealed, signed
// and verified, as between strangers. The evidence has both sessions as an auditor would export
// them.
func (o DemoOptions) Run(ctx context.Context, u *ui.UI, logger zerolog.Logger) error {
	start := time.Now()
	if err := files.CheckNew(o.Evidence); err != nil {
		return err
	}
	j, err := newJob(u, o.Parameters, string(o.Data), o.Out.Results("scores"))
	if err != nil {
		return err
	}
	if o.KeyBits < config.SecureKeyBits {
		u.Warn("a key of %d bits is not secure: use %d or more for anything but a test", o.KeyBits, config.SecureKeyBits)
	}
	u.Say("%d banks propagate risk through %s; none of them shows its data to another.\n", len(j.in.Ledgers), j.in.Name)
	showInput(u, j.in)

	report := newReport(j)
	results, err := j.encrypted(ctx, u, logger, &report, o.Evidence)
	if err != nil {
		return err
	}
	worst := LargestError(results, j.plain(u))
	u.Say("")
	if err := j.finish(ctx, u, results); err != nil {
		return err
	}
	u.Say("Largest error against the plain computation on pooled data (only possible because this is example data): %.1e", worst)
	if !o.JSON {
		return nil
	}
	report.MaxError = &worst
	report.Matching, report.Seconds.Total = j.matching, time.Since(start).Seconds()
	return u.JSON(report)
}

// encrypted runs a key generation and a propagation, and completes the report.
func (j *job) encrypted(ctx context.Context, u *ui.UI, logger zerolog.Logger, report *Report, file string) (results []plain.Result, err error) {
	progress := newProgress(u, j)
	server, err := StartServer(ctx, BanksOf(j.in.Ledgers), logger)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	open := func(bank string) (bus.Log, error) { return server.Open(ctx, bank) }
	c, err := NewConsortium(j.in.Ledgers, open, logger, progress)
	if err != nil {
		return nil, err
	}
	keys, err := c.GenerateKey(ctx, j.terms.Keygen)
	if err != nil {
		return nil, err
	}
	progress.keyDone()
	done, err := c.Propagate(ctx, j.terms.Propagate, keys)
	if err != nil {
		return nil, err
	}
	progress.openDone()

	showDisclosure(u, c, done)
	report.Seconds, report.BytesWritten = progress.seconds(), c.bytesWritten()
	report.Keygen = &keys[0].Stats
	for i, m := range c.Members {
		results = append(results, plain.Result{Bank: m.Bank, Scores: done[i].Scores, Matching: done[i].Report.Matching})
	}
	if file != "" {
		return results, c.writeEvidence(ctx, u, server, file)
	}
	return results, nil
}

// Run computes on the pooled data what demo computes under encryption, after the same checks.
func (o PlainOptions) Run(ctx context.Context, u *ui.UI) error {
	start := time.Now()
	j, err := newJob(u, o.Parameters, string(o.Data), o.Out.Results(""))
	if err != nil {
		return err
	}
	u.Say("Risk of %d banks in %s, propagated in the clear on their pooled data.\n", len(j.in.Ledgers), j.in.Name)
	showInput(u, j.in)
	if err := j.finish(ctx, u, j.plain(u)); err != nil {
		return err
	}
	if !o.JSON {
		return nil
	}
	report := newReport(j)
	report.Matching, report.Seconds.Total = j.matching, time.Since(start).Seconds()
	return u.JSON(report)
}
