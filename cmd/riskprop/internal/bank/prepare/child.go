package prepare

import (
	"context"
	"errors"
	"os"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/bank/export"
	"riskprop/party/config"
	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
)

// Child is the hidden prepare-export command, which [export.Prepare] runs in a child process to
// convert a bank's export.
type Child struct{}

// Run reads a conversion request from standard input and replies on standard output.
func (Child) Run(ctx context.Context) error {
	return export.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, r export.Request) export.Reply {
		var warnings []string
		reply, err := handleRequest(ctx, ui.Collect(&warnings), r)
		for _, text := range warnings {
			reply.Warnings = append(reply.Warnings, warning.New(warning.Data, "%s", text))
		}
		if err != nil {
			reply.Error = err.Error()
			reply.NotText = errors.Is(err, tabular.ErrEncoding)
		}
		return reply
	})
}

// handleRequest converts the export named in r and returns its row counts and alarms.
func handleRequest(ctx context.Context, u *ui.UI, r export.Request) (reply export.Reply, err error) {
	if r.Export == "" || r.Mapping == "" || r.Out == "" {
		return reply, errors.New("the request is missing export, mapping or out")
	}
	o := Options{Map: r.Mapping, Invitation: r.Invitation, Month: r.Month, Banks: 1, Days: true,
		Previous: flags.Folder(r.Previous), Out: flags.Folder(r.Out), keepDoubtful: true}
	if err := o.Bank.UnmarshalText([]byte(r.Bank)); err != nil {
		return reply, err
	}
	files, err := tables.Files([]string{r.Export})
	if err != nil {
		return reply, err
	}
	result, err := o.convert(ctx, u, files, "", func(_ string, percent int) { r.Progress(percent) })
	if err != nil {
		return reply, err
	}
	totals := result.Folders[0].Record
	reply.Read = result.Read
	reply.Kept = result.Kept
	for _, a := range totals.Alarms {
		reply.Alarms = append(reply.Alarms, a.Value)
	}
	for _, d := range result.Doubts {
		a := alarm.Alarm{Kind: alarm.Doubt, Figure: d.Kind, Cause: d.Summary}
		if d.IsOfColumn {
			a.Figure = ""
		}
		if d.Kind == config.OverlappingFiles && result.ExportedTwice {
			a = alarm.Alarm{Kind: alarm.Doubling}
		}
		if !reply.Alarms.Contains(a) {
			reply.Alarms = append(reply.Alarms, a)
		}
	}
	totals.Alarms = nil // already in the reply; keep report from repeating them as warnings
	return reply, o.report(u, result, nil)
}
