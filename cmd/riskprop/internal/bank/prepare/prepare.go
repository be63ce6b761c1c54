// Package prepare implements the prepare command: its flags, its printed report, and the hidden
// commands that convert exports and labels in a child process. Package convert does the conversion
// of exports, and package sniff drafts mappings.
package prepare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"regexp"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/cmd/riskprop/internal/convert/preset"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/bank/export"
	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
	"riskprop/schema"
)

// Options holds the flags of the prepare command.
type Options struct {
	From        string       `placeholder:"PRESET" xor:"map" required:"" help:"Built-in mapping for a known data set: ${presets}. reference is the format of TNO's library."`
	Map         string       `placeholder:"FILE" xor:"map" required:"" help:"Mapping that describes your own tables, instead of --from."`
	Suggest     bool         `xor:"map,out,json" required:"" help:"Print a draft mapping for the tables, and write nothing."`
	Adopt       bool         `xor:"map,out,json" help:"Accept your edits to the prepared folders that you name instead of tables, so that other commands use them."`
	Encoding    string       `placeholder:"NAME" help:"With --suggest: the encoding of tables that are not UTF-8, such as windows-1252. The draft records it."`
	Out         flags.Folder `xor:"out" required:"" placeholder:"DIR" help:"Output folder. Each bank gets a new subfolder."`
	Bank        config.Name  `placeholder:"NAME" help:"Bank that the files belong to. Omit it for a pooled file of several banks."`
	Banks       int          `default:"3" help:"Without --bank: how many banks get a folder. The largest are chosen; if the data name no banks, accounts are split among this many."`
	Scores      []string     `placeholder:"FILE" sep:"none" help:"Where the risk starts: a table of accounts with a score from 0 to 1, or a list of suspects' ids."`
	ScoreColumn []string     `placeholder:"NAME" sep:"none" help:"The column of --scores that marks the suspects or has the scores, or none if every listed account is a suspect. NAME=VALUE,... chooses the rows that count, and can be given as well."`
	Learn       bool         `help:"With a list of suspects in --scores: train each bank's model on its suspects, and give the other accounts the model's scores."`
	ShowReports bool         `name:"no-hide-reports" help:"With --learn and --bank: send the suspects' score 1 instead of keeping it in the bank as private_score. Other banks can then infer who is a suspect."`
	Days        bool         `help:"Aggregate payments by day instead of by period. Adds the columns day and count for learn, and date for the report."`
	Invitation  string       `and:"month" placeholder:"FILE" help:"Take the bank codes, time zone and currency from an invitation, as monthly does."`
	Month       string       `and:"month" placeholder:"2026-11" help:"With --invitation: the month to prepare. Replaces time.start and time.end."`
	Previous    flags.Folder `placeholder:"DIR" help:"Last month's --out: warn of large changes in rows, money, days, cash, members and accounts."`
	ControlRows controlTotal `placeholder:"N" help:"Fail unless the transactions tables have exactly this many rows."`
	ControlSum  controlTotal `placeholder:"AMOUNT" help:"Fail unless the signed, unconverted amounts add up to this."`
	Files       []string     `arg:"" help:"Tables of transactions and of accounts, as CSV (also gzip or zstd), Parquet or xlsx, or folders of them. Each is recognised by its header."`
	ui.Format

	Serial bool `kong:"-"` // disables parallel parsing, so that tests can compare both modes

	keepDoubtful bool // see [convert.Job]; set for monthly, which raises alarms instead
}

// Run converts the input tables into one data folder per bank. With --suggest it prints a draft
// mapping instead, and with --adopt it accepts edited folders.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	if o.Adopt {
		return adopt(u, o.Files)
	}
	if len(o.Scores) > 1 { // a plain string flag would silently keep only the last file
		return fmt.Errorf("--scores takes one file, got %d: combine the lists", len(o.Scores))
	}
	if o.Learn && o.Scores == nil {
		return errors.New("--learn needs suspects to train on: list their ids in a file, and add --scores FILE")
	}
	if o.ShowReports && (!o.Learn || o.Bank == "") {
		return errors.New("--no-hide-reports needs --learn and --bank: without them, suspects are never hidden")
	}
	if o.ScoreColumn != nil && o.Scores == nil {
		return errors.New("--score-column needs a list: add --scores FILE")
	}
	if o.Encoding != "" && !o.Suggest {
		return errors.New("--encoding is only for --suggest: set encoding in the mapping instead")
	}
	if err := tabular.CheckEncoding(o.Encoding); err != nil {
		return err
	}
	files, err := tables.Files(o.Files)
	if err != nil {
		return err
	}
	if o.Suggest {
		draft, err := convert.Suggest(ctx, files, string(o.Bank), o.Encoding)
		if err != nil {
			return err
		}
		u.Verbatim(draft)
		if o.Scores == nil {
			u.Note("to start from a list of suspects, add --scores FILE --learn to the next command; " +
				"for your own scores, only --scores FILE")
		}
		u.Note("save the draft as mapping.yaml, check its lines marked UNSURE, and run: %s", o.nextCommand(draft))
		return nil
	}
	for _, path := range o.Files {
		u.WarnEach(export.StrayMappings(path, o.Map))
	}
	return o.write(ctx, u, files)
}

// write converts files into o.Out, trains the banks' models if o.Learn is set, and reports the
// result.
func (o Options) write(ctx context.Context, u *ui.UI, files []string) error {
	stage, remove, err := folders.StageNear(string(o.Out))
	if err != nil {
		return err
	}
	defer remove()
	result, err := o.convert(ctx, u, files, stage, func(activity string, percent int) {
		u.ShowSteps(activity, percent, 100)
	})
	if err != nil {
		return err
	}
	var trained models
	if o.Learn {
		if trained, err = trainAll(ctx, u, stage, result, o.hidesSuspects()); err != nil {
			return err
		}
	}
	if err := publish(ctx, stage, string(o.Out), result.Folders); err != nil {
		return err
	}
	return o.report(u, result, trained)
}

// hidesSuspects reports whether the suspects' score of 1 stays in the bank. A user without --bank
// holds all banks' data, so there is nobody to hide it from.
func (o Options) hidesSuspects() bool { return o.Learn && o.Bank != "" && !o.ShowReports }

// formatMismatch matches error messages that a wrong decimal mark or date layout in the mapping can
// cause.
var formatMismatch = regexp.MustCompile(`the decimal mark is set to|time\.layout`)

// convert loads the mapping and uses it to convert files into per-bank folders. It writes them
// to stage, or to o.Out if stage is empty.
func (o Options) convert(ctx context.Context, u *ui.UI, files []string, stage string,
	show func(activity string, percent int)) (*convert.Result, error) {
	mapping, err := preset.Load(o.From)
	if o.Map != "" {
		mapping, err = config.LoadMap(o.Map)
	}
	if err == nil && !o.keepDoubtful { // monthly checks the lines itself, since a repair must accept them
		err = mapping.CheckLines()
	}
	if err == nil && o.Invitation != "" {
		err = o.complete(mapping)
	}
	if err != nil {
		return nil, err
	}
	if o.Banks < 1 || o.Banks > schema.MaxMembers {
		return nil, fmt.Errorf("--banks must be between 1 and %d, got %d", schema.MaxMembers, o.Banks)
	}
	job := convert.Job{
		Files: files, Scores: cmp.Or(o.Scores...), ScoreColumns: o.ScoreColumn,
		Mapping: mapping, Preset: o.From, Invited: o.Invitation != "",
		Bank: string(o.Bank), Banks: o.Banks, Out: string(o.Out), Stage: stage, Previous: string(o.Previous),
		Days: o.Days, Serial: o.Serial, ControlRows: o.ControlRows.value, ControlSum: o.ControlSum.value,
		KeepDoubtful: o.keepDoubtful, Log: u, Progress: show,
	}
	if o.Learn { // the conversion needs more memory than training, but only a quarter of the time
		job.GCPercent = 30
	}
	result, err := convert.Run(ctx, job)
	if refused, ok := errors.AsType[*convert.InputError](err); ok {
		if o.Map != "" && formatMismatch.MatchString(fmt.Sprint(refused.Problems.First)) {
			defer u.Note("if the data are right, correct decimal or time.layout in %s, "+
				"or redraft it with riskprop prepare --suggest", o.Map) // deferred to print after reportProblems
		}
		return nil, reportProblems(u, refused.Problems)
	}
	if err != nil {
		return nil, err
	}
	if o.Days && !result.HasDays {
		u.Warn("--days wrote only the count column: for the day column, map a date under transactions.time")
	}
	return result, nil
}

// complete fills in mapping with the date range of o.Month and the invitation's bank codes, time
// zone, currency and exchange rates.
func (o Options) complete(mapping *config.Map) error {
	v, err := config.Load(o.Invitation, config.ParseInvitation)
	if err != nil {
		return err
	}
	if err := v.Complete(mapping, string(o.Bank), o.Month); err != nil {
		return fmt.Errorf("%s: %w", o.Map, err)
	}
	return nil
}

// controlTotal is an expected row count or sum, supplied by the exporting system. It accepts the
// same number formats as amounts.
type controlTotal struct{ value *big.Rat }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (c *controlTotal) UnmarshalText(text []byte) error {
	number, err := tabular.ParseNumber(string(text), 0)
	c.value, _ = new(big.Rat).SetString(number.String())
	return err
}
