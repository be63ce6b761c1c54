package member

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/answers"
	"riskprop/cmd/riskprop/internal/files"
	"riskprop/cmd/riskprop/internal/matching"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Outcome is the JSON object of party.
type Outcome struct {
	Party    string        `json:"party"`
	Session  string        `json:"session"`
	Protocol string        `json:"protocol"`
	Verdict  party.Verdict `json:"verdict"`
	Culprit  string        `json:"culprit,omitempty"` // the member that is blamed
	Reason   string        `json:"reason,omitempty"`  // the error, if there is no result
	Key      string        `json:"key,omitempty"`     // id
	Seconds  float64       `json:"seconds"`
	CPU      float64       `json:"cpu_seconds"` // of the process
	Peak     int64         `json:"peak_bytes"`  // largest resident set of the process
	Records  int           `json:"records_written"`
	Bytes    int64         `json:"bytes_written"`
	Noise    int           `json:"noise"`

	KeyBits  int           `json:"key_bits,omitempty"`
	Keygen   *keygen.Stats `json:"keygen,omitempty"`
	Scores   string        `json:"scores,omitempty"` // path of the file
	Accounts int           `json:"accounts,omitempty"`
	Single   *int          `json:"single_source,omitempty"` // accounts with a single foreign source, whose score theirs may reveal
	Excluded []string      `json:"excluded,omitempty"`      // members without which the scores were opened
	Left     []abort       `json:"left,omitempty"`          // why members have left; the session went on

	Matching []matching.Peer `json:"matching,omitempty"`
}

// abort is a member's abort, or what is wrong with its records.
type abort struct {
	By      string `json:"by,omitempty"` // the member that aborted
	Culprit string `json:"culprit,omitempty"`
	Reason  string `json:"reason"`
}

// results returns the files with the scores and what they mean. For the latter it reads the data
// again. If that fails, the scores alone are written, which nothing else can give.
func (r *run) results(manifest schema.PropagateManifest, digest [32]byte, done *propagate.Done) []files.File {
	l, err := r.reloadLedger(manifest, digest)
	if err != nil {
		r.ui.Warn("there is nothing but the scores, without ranks and reasons: %v. Put the files back as they were and start the party again: it gets the rest", err)
		return []files.File{{Path: r.scoresPath(), Data: ledger.FormatScores(done.Scores)}}
	}
	about := answers.NewRun(manifest, r.roster().Names())
	about.Consortium = r.consortium.Fingerprint()
	about.SetMatching(l, done.Report.Matching)
	result := answers.NewResult(about, l, done.Scores)
	if result.Labels, err = answers.ReadLabelsForLog(r.ui, r.config.Data, l); err != nil {
		r.ui.Warn("the report does without the labels in %s, which cannot be read: riskprop alone says why", r.config.Data)
	}
	return append(result.Files(r.session.ID), matching.File(r.session.ID, l, done.Report.Matching))
}

// reloadLedger reads the data again, and checks that they are those with which the session began.
func (r *run) reloadLedger(manifest schema.PropagateManifest, digest [32]byte) (*ledger.Ledger, error) {
	l, err := r.loadLedger(propagate.Rules(manifest))
	if err == nil && l.Digest() != digest {
		err = fmt.Errorf("the data in %s have changed since the session began", r.config.Data)
	}
	return l, err
}

// writeUnmatched writes unmatched.csv for a session that ended after the matching, so that the
// banks can find the cause.
func (r *run) writeUnmatched(manifest schema.PropagateManifest, digest [32]byte, m ledger.Matching) {
	l, err := r.reloadLedger(manifest, digest)
	if err == nil {
		err = r.output.Write(matching.File(r.session.ID, l, m))
	}
	if err != nil {
		r.ui.Warn("cannot write %s: %v", matching.FileName, err)
		return
	}
	r.ui.Say("No score was sent. Wrote the unmatched payments to %s", r.output.Path(r.session.ID, matching.FileName))
}

// reportMatching says how the bank's payments match those of each peer.
func (r *run) reportMatching(manifest schema.PropagateManifest, m ledger.Matching) {
	rules := propagate.Rules(manifest)
	r.outcome.Matching = matching.Peers(rules, m)
	for _, p := range r.outcome.Matching {
		r.ui.Say("Unmatched with %s: %s (of %d edges, %d only here, %d only there, %d with different amounts)",
			p.Bank, p.Shares(), p.Edges, p.OnlyHere, p.OnlyThere, p.AmountsDiffer)
		if rules.Reconcile {
			p.Warn(r.ui, r.config.Name)
		}
	}
}

// finish writes the results, and says what is worth knowing about them.
func (r *run) finish(ctx context.Context, done *propagate.Done, results []files.File) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := r.output.Write(results...); err != nil {
		return fmt.Errorf("%w: mend this and start the party again: it finds the scores on the log", err)
	}
	r.outcome.Scores, r.outcome.Accounts = r.output.Path(r.scoresPath()), len(done.Scores)
	r.reportPayments(done.Report.Peers)
	r.reportMembers(done.Report)
	r.outcome.Single = &done.Report.SingleSource
	r.ui.Say("Accounts with a single payer at another bank, whose score theirs may reveal: %d", done.Report.SingleSource)
	r.ui.Say("Wrote the scores of %d accounts to %s", r.outcome.Accounts, r.outcome.Scores)
	return nil
}

// reportPayments says which payments were left out.
func (r *run) reportPayments(peers []propagate.PeerCounts) {
	for _, a := range peers {
		if r.session.Version == schema.ManifestVersion && a.OnlyHere+a.OnlyThere+a.AmountsDiffer > 0 {
			r.ui.Warn("transactions with %s left out: %d that only %s lists, %d that only %s lists, %d with different amounts",
				a.Peer, a.OnlyHere, r.config.Name, a.OnlyThere, a.Peer, a.AmountsDiffer)
			if a.Agreed == 0 {
				r.ui.Warn("no transaction with %s was the same in the data of both banks, so the scores lack what they paid each other: are both files for the same months, with accounts and amounts written in the same way?", a.Peer)
			}
		}
		if a.LeftOut > 0 { // the other bank alone may have said so
			r.ui.Say("Transactions with %s left out because one of the two banks lists them with a kind of leave_out: %d", a.Peer, a.LeftOut)
		}
	}
}

// reportMembers says which members have left or were excluded.
func (r *run) reportMembers(report propagate.Report) {
	for _, reason := range report.Left {
		r.ui.Warn("the scores are complete, but %v", reason)
		left := abort{Culprit: party.Culprit(reason), Reason: reason.Error()}
		var a *party.Aborted
		if errors.As(reason, &a) {
			left = abort{a.By, a.Culprit, a.Reason}
		}
		r.outcome.Left = append(r.outcome.Left, left)
	}
	if r.outcome.Excluded = report.Excluded; report.Excluded != nil {
		r.ui.Warn("the session went on without %s", strings.Join(report.Excluded, ", "))
	}
}
