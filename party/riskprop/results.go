package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/monthreport"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/schema"
)

// tables protects the tables that the run writes without an [analysis.Report].
func (r *run) tables() store.Tables { return store.Tables{Warn: notify.Warn(r.Hooks)} }

// results returns the result files to write, scores first. To interpret the scores, it reloads the
// data and reads the labels and the previous run. If a read fails, it returns an error along with
// the files that can still be produced.
func (r *run) results(manifest schema.PropagateManifest, digest [32]byte, done *propagate.Done) ([]disk.File, error) {
	l, err := r.reloadLedger(propagate.Rules(manifest).WithHubLimit(done.Report.HubLimit).Itemized(), digest)
	if err != nil {
		path := filepath.Join(r.name, store.UnrankedFile)
		unranked := disk.File{Path: path, Data: ledger.FormatScores(done.Scores)}
		err = fmt.Errorf("no ranks and no report were written: %w. Restore the data", err)
		return r.tables().Guard(unranked), err
	}
	r.Notify(Activity, "writing the report")
	result := analysis.Joint(manifest, r.roster().Names(), l, done.Report.Matching, done.Scores)
	if r.name != manifest.Session {
		result.Run.Session = r.name
		result.Run.Attempt = manifest.Session
		if r.Config.Scores != "" && r.Config.Store().HasScores(manifest.Session) { // a month has the same run
			result.Run.SupersededBy = manifest.Session
		}
	}
	result.Run.Consortium = r.Consortium.Fingerprint()
	result.Run.Transcript = r.outcome.Transcript
	dir, _ := r.data.(Dir)
	result.Folder = string(dir)
	result.RunFolder = r.output.Path(r.name)
	r.outcome.Result = result
	if result.WhyEmpty() != "" { // omit the exact reason, to keep information about scores out of logs
		r.Notify(Warning, "the result is empty, since there was no risk to rank by: see the report for what to do")
	}
	report, err := r.newReport(result, l)
	files := report.Files(r.name)
	if err != nil || r.scoresOnly {
		files = slices.DeleteFunc(files, func(f disk.File) bool {
			return slices.Contains(analysis.ReportPaths(r.name), f.Path)
		})
	}
	if err != nil {
		return files, fmt.Errorf("no report was written: %w", err)
	}
	return files, nil
}

// newReport returns the report on result, whose data are l. If the labels or the previous run
// cannot be read, it returns the error along with a report that omits them.
func (r *run) newReport(result *analysis.Result, l *ledger.Ledger) (*analysis.Report, error) {
	o := analysis.Options{Monthly: r.monthly, LastReport: r.lastReport, Warn: notify.Warn(r.Hooks)}
	// The commands suggested in the report need the configuration's path, since the user may work
	// outside the bank's folder. Other configurations may be temporary copies, as under systemd.
	if r.monthly || r.Config.Session != "" {
		o.Config = r.Config.File
	}
	previous, previousErr := monthreport.ReadPrevious(result, r.Config.Scores, r.Hooks)
	if r.Config.Scores != "" {
		o.History = result.ReadHistory(result.RunFolder, previous)
	}
	var err error
	if r.monthly {
		r.outcomes = r.labels.Read() // new labels may have arrived during the session
		o.Labels = r.outcomes.Labels(l, o.History.Concerns(l))
		o.Limits.Capacity = r.Config.Monthly.Alerts
	} else {
		o.Labels, err = r.readLabels(l)
	}
	o.Freeze = err == nil
	report := analysis.NewReport(result, o)
	_, _ = report.RecordAlerts() // only the spare is at stake, since the result's files have the alerts too
	return report, cmp.Or(err, previousErr)
}

// readLabels returns the bank's labels from the data folder. Its messages and errors may be logged,
// so they omit account IDs.
func (r *run) readLabels(l *ledger.Ledger) (ledger.Labels, error) {
	dir, ok := r.data.(Dir)
	if !ok {
		return ledger.Labels{}, nil
	}
	labels, err := analysis.ReadLabels(string(dir), l)
	if r.monthly { // a month reports on its labels itself
		return labels, err
	}
	check := "riskprop check --data " + human.ShellWord(string(dir))
	path := config.LabelsOf(string(dir)).Path
	name := filepath.Base(path)
	switch {
	case err != nil:
		return ledger.Labels{}, fmt.Errorf("cannot read %s in %s (run %s for details). Correct or remove it",
			name, filepath.Dir(path), check)
	case labels.Warnings != nil:
		r.Notify(Warning, "%s has unknown labels or questionable lines: run %s to list them", name, check)
	case len(labels.Words) > 0:
		// labels.Summary quotes the labels, which may be notes such as "cleared after a call".
		r.Notify(Remark, "%s has outcomes for %s: run %s to see how its labels are read",
			path, human.Count(len(labels.Outcomes), "account"), check)
	}
	return labels, nil
}

// reloadLedger rereads the data and checks them against digest, taken when the session began.
func (r *run) reloadLedger(rules ledger.Rules, digest [32]byte) (*ledger.Ledger, error) {
	l, err := r.loadLedger(rules)
	if err == nil && l.Digest() != digest {
		err = fmt.Errorf("the data in %s have changed since the session began", r.dataName())
	}
	return l, err
}

// writeUnmatched writes unmatched.csv for a session that failed after matching payments, so that
// the banks can find the cause.
func (r *run) writeUnmatched(manifest schema.PropagateManifest, digest [32]byte, m ledger.Matching) {
	if r.Config.Scores == "" {
		return
	}
	l, err := r.reloadLedger(propagate.Rules(manifest), digest)
	if err == nil {
		err = r.Config.Store().ClaimRunDir(r.name, notify.Warn(r.Hooks))
	}
	if err == nil {
		err = r.output.Write(r.tables().Guard(analysis.Unmatched(r.name, l, m))...)
	}
	if err != nil {
		r.Notify(Warning, "cannot write %s: %v", store.UnmatchedFile, err)
		return
	}
	r.Notify(Info, "No score was sent. Wrote the unmatched payments to %s",
		r.output.Path(r.name, store.UnmatchedFile))
}

// reportMatching records and shows how well the bank's payments match each peer's.
func (r *run) reportMatching(manifest schema.PropagateManifest, m ledger.Matching) {
	r.outcome.Matching = analysis.Matches(propagate.Rules(manifest), m)
	for _, p := range r.outcome.Matching {
		if p.OnlyHere+p.OnlyThere+p.AmountsDiffer > 0 {
			r.Notify(Info, "Unmatched with %s: %s (of %d edges, %d only here, %d only there, %d with different amounts)",
				p.Bank, p.Shares(), p.Edges, p.OnlyHere, p.OnlyThere, p.AmountsDiffer)
		}
	}
}

// warnOfMatching warns of each peer with which the result is based on poorly matched payments.
func (r *run) warnOfMatching(manifest schema.PropagateManifest) {
	for _, p := range r.outcome.Matching {
		if !propagate.Rules(manifest).Reconcile && p.AmountsDiffer <= p.Agreed {
			continue // reportPayments warns of unmatched edges
		}
		if text := p.Warning(r.Config.Name); text != "" {
			r.Notify(Warning, "%s", text)
		}
	}
}

// finish writes the results and summarizes them for the user. It returns an error if they are
// incomplete.
func (r *run) finish(ctx context.Context, m schema.PropagateManifest, digest [32]byte, done *propagate.Done) error {
	const remedy = "fix this and run the command again to recover the scores from the log"
	if err := r.Config.Store().ClaimRunDir(r.name, notify.Warn(r.Hooks)); err != nil {
		return fmt.Errorf("%w: %s", err, remedy)
	}
	files, incomplete := r.results(m, digest, done)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	r.outcome.Accounts = len(done.Scores)
	if r.Config.Scores != "" {
		if err := r.writeResults(files); err != nil {
			return fmt.Errorf("%w: %s", err, remedy)
		}
		r.Notify(Info, "Wrote the scores of %s to %s",
			human.Count(r.outcome.Accounts, "account"), r.output.Path(files[0].Path))
	}
	for _, count := range done.Report.Alerts {
		if count.Bank != r.Config.Name {
			continue
		}
		r.outcome.Alerts = &count
		joint := 0 // count.Released can include reported and withheld accounts
		for _, s := range done.Scores {
			if !s.Local {
				joint++
			}
		}
		r.Notify(Info, "Joint scores were released for %s (the terms allow %d). "+
			"Any other accounts are scored from the bank's own data.",
			human.Count(joint, "account"), count.Budget)
		if count.Tied > 0 {
			r.Notify(Warning, "%s tied with the lowest released score but lost the tie-break: "+
				"a larger alert_share would release more joint scores", human.Count(count.Tied, "account"))
		}
	}
	if began := done.Report.HubLimit; m.Neighbourhood && began != r.Config.HubLimit {
		r.Notify(Info, "This run keeps hub_limit %d, with which it began. The change applies to the next run.", began)
	}
	r.reportPayments(m, done.Report.Peers)
	r.reportMembers(done.Report)
	r.outcome.Single = &done.Report.SingleSource
	r.reportSingleSources(m, done.Report.SingleSource)
	if incomplete != nil {
		return fmt.Errorf("%w, then run the command again to recover the scores from the log", incomplete)
	}
	if r.Config.Scores != "" {
		r.outcome.Scores = r.output.Path(r.name, store.ScoresFile)
		if unranked := r.output.Path(r.name, store.UnrankedFile); r.tables().Keep(unranked) == nil {
			_ = os.Remove(unranked) // usually absent, and harmless if left behind
		}
	}
	if r.Config.Scores != "" && !r.monthly { // riskprop monthly prints the report's path itself
		r.Notify(Info, "Wrote %s: open it in a browser", r.output.Path(r.name, store.ReportFile))
	}
	return nil
}

// writeResults writes files, refusing to overwrite another bank's results. It first tries to lock
// the scores folder: banks finish a session at the same moment, so they would race if they shared a
// folder by mistake.
func (r *run) writeResults(files []disk.File) error {
	defer disk.LockFolder(r.Config.Scores)()
	if err := r.Config.Store().CheckRunOwner(r.name); err != nil {
		return err
	}
	return r.output.Write(files...)
}

// reportSingleSources tells the user how many accounts have scores that could reveal the score of
// an individual account at another bank.
func (r *run) reportSingleSources(m schema.PropagateManifest, accounts int) {
	if accounts == 0 {
		return
	}
	source := "payer"
	if m.Neighbourhood {
		source = "counterparty"
	}
	r.Notify(Info, "Keep these scores confidential: they can reveal those of other banks' customers (%s with a "+
		"single %s at another bank).", human.Count(accounts, "account"), source)
}

// reportPayments shows how many transactions with each peer were excluded, and why.
func (r *run) reportPayments(m schema.PropagateManifest, peers []propagate.PeerCounts) {
	why := "with a kind in leave_out"
	switch {
	case len(m.LeaveOut) == 0:
		why = "below min_amount"
	case m.MinAmount > 0:
		why = "below min_amount, or " + why
	}
	for _, a := range peers {
		if !schema.VersionFeatures(m.Version).Reconciles && a.OnlyHere+a.OnlyThere+a.AmountsDiffer > 0 {
			r.Notify(Warning, "transactions with %s excluded: %d that only %s lists, %d that only %s lists, "+
				"%d with different amounts", a.Peer, a.OnlyHere, r.Config.Name, a.OnlyThere, a.Peer, a.AmountsDiffer)
			if a.Agreed == 0 {
				r.Notify(Warning, "no transactions with %s matched, "+
					"so the scores ignore all payments with that bank: "+
					"check that both banks' files cover the same months and format accounts and amounts alike", a.Peer)
			}
		}
		if a.LeftOut > 0 { // can be positive even if only the peer excluded transactions
			r.Notify(Info, "Transactions with %s excluded because one of the two banks lists them %s: %d",
				a.Peer, why, a.LeftOut)
		}
	}
}

// reportMembers records and warns about members that left the session or were excluded.
func (r *run) reportMembers(report propagate.Report) {
	for _, reason := range report.Left {
		r.Notify(Warning, "the scores are complete, but %v", reason)
		left := Departure{Culprit: party.Culprit(reason), Reason: reason.Error()}
		var a *party.Aborted
		if errors.As(reason, &a) {
			left = Departure{a.By, a.Culprit, a.Reason}
		}
		r.outcome.Left = append(r.outcome.Left, left)
	}
	r.outcome.Excluded = report.Excluded
	if report.Excluded != nil {
		r.Notify(Warning, "the session continued without %s", strings.Join(report.Excluded, ", "))
	}
}
