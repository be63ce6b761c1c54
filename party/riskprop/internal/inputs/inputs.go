// Package inputs converts a bank's monthly inputs into the data that a session reads. The inputs
// are the export and its mapping, the investigation outcomes, the experience files and earlier
// months.
//
//   - [Exports] identifies each month's export by a digest.
//   - [Reader] computes the digests of all inputs, which package step uses to detect stale data.
//   - [Builder] rebuilds the data. A child process converts the export, and a model trained on
//     earlier months assigns the accounts their initial scores.
//
// None of these types uses the log or the bank's identity, and none is safe for concurrent use.
package inputs

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"

	"riskprop/party/analysis"
	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// Options specify the month that a [Reader] or [Builder] works on and the location of its files.
type Options struct {
	Config     *config.Party
	ConfigFile string
	Month      store.Month
	Terms      config.Terms
	Exports    *Exports
	Folders    *datadir.Folders
	Notifier   *notify.Notifier
}

// Training is a snapshot of the labels and experience files used to train a month's model.
type Training struct {
	outcomes   *outcomes.Snapshot // with each report in the month of its alert
	written    *outcomes.Snapshot // with the dates as written
	experience []ledger.File
}

// Reader reads a month's inputs and computes digests to detect changes.
type Reader struct {
	Options
	labels *outcomes.Reader

	// Results of the last call to Read.
	training  Training
	uploadErr error
}

// NewReader returns a Reader that obtains investigation outcomes from the given labels reader.
func NewReader(o Options, labels *outcomes.Reader) *Reader {
	return &Reader{Options: o, labels: labels}
}

// Training returns the training inputs captured by the last Read. A model trained on them matches
// the digest from that Read, even if the files have since changed.
func (r *Reader) Training() Training { return r.training }

// Upload returns an error naming a file that was still being uploaded at the last Read, or nil.
func (r *Reader) Upload() error { return r.uploadErr }

// Read returns the digests of the month's inputs, given its stored record. If the month has neither
// a record nor an export, in.Training is left empty.
func (r *Reader) Read(current step.Record) (in step.Inputs, err error) {
	r.uploadErr = nil
	settings := r.Config.Monthly
	if written := r.labels.Read(); written != r.training.written { // a new listing ties no existing outcome
		r.training.written = written
		r.training.outcomes = written
		if settings.Learn {
			months := append(r.Month.History(), r.Month)
			r.training.outcomes = written.Tied(analysis.ReadListings(r.Config.Store(), months))
		}
	}
	in.Visible = settings.Learn && settings.ShowReports
	in.Codes = hex.EncodeToString(r.Terms.Codes[:])
	in.Export, err = r.Exports.Digest(r.Month)
	err = r.filterUploadError(err)
	if err != nil || (in.Export == "" && !current.Exists()) {
		return in, err
	}
	text := fmt.Appendln(nil, settings.Learn, !settings.ShowReports, settings.TrainOn)
	text = append(text, r.describeHistory(r.Month)...)
	if settings.Learn {
		if r.training.experience, err = r.readExperience(); err != nil {
			return in, err
		}
		text = append(text, r.training.outcomes.TrainingDigest...)
		if r.training.outcomes.UnknownWords { // defining the words must lift the alarm
			text = append(text, "unknown words"...)
		}
		for _, file := range r.training.experience {
			text = append(text, store.Digest(file.Data)...)
		}
	}
	if mean := r.Terms.Session.MeanScore; mean > 0 {
		text = fmt.Appendln(text, "mean_score", mean)
	}
	in.Training = store.Digest(text)
	return in, nil
}

// describeHistory returns a text that changes with the exports and the accepted alarms of the
// months before month.
func (o Options) describeHistory(month store.Month) (text []byte) {
	for _, earlier := range month.History() {
		// Errors ignored here resurface when the month is used.
		record, _ := o.Folders.Record(earlier)
		digest := record.Export
		if record.Session == "" { // an earlier month is not rebuilt once a session has used its data
			present, _ := o.Exports.earlierDigest(earlier)
			digest = cmp.Or(present, digest)
		}
		text = fmt.Appendln(text, digest+record.Accepted)
	}
	return text
}

// filterUploadError returns err unless it indicates an unfinished upload, in which case it warns,
// saves err for [Reader.Upload] and returns nil.
func (r *Reader) filterUploadError(err error) error {
	if !errors.Is(err, export.ErrUnfinished) {
		return err
	}
	r.uploadErr = err
	r.Notifier.WarnOnce("%v", err)
	return nil
}
