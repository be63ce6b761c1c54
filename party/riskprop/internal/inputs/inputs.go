// Package inputs turns what a bank supplies for a month into the data that a session reads. The
// inputs are the export with its mapping, the outcomes, the experience files and earlier months.
//
//   - [Exports] identifies each month's export by a digest.
//   - [Reader] computes the digests of all inputs, by which package step sees that data are stale.
//   - [Builder] makes the data anew. A child process converts the export, and a model that is
//     trained on the earlier months gives the accounts their initial scores.
//
// None of them uses the log or the bank's identity, and none is safe for concurrent use.
package inputs

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"

	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// Options say which month a [Reader] or a [Builder] works on, and where its files are.
type Options struct {
	Config     *config.Party
	ConfigFile string
	Month      store.Month
	Terms      config.Terms
	Exports    *Exports
	Folders    *datadir.Folders
	Notifier   *notify.Notifier
}

// Training is the content of the files on which a month's model depends, besides the exports.
type Training struct {
	outcomes   *outcomes.Snapshot
	experience []ledger.File
}

// Reader follows the inputs of a month.
type Reader struct {
	Options
	labels *outcomes.Reader

	// From the last Read.
	training Training
	upload   error
}

// NewReader returns a reader that takes the outcomes from labels.
func NewReader(o Options, labels *outcomes.Reader) *Reader {
	return &Reader{Options: o, labels: labels}
}

// Training returns the files as the last Read saw them. A model that is trained on them thus
// matches the digest in its record, even if the files have changed since.
func (r *Reader) Training() Training { return r.training }

// Upload returns an error that names a file that was still arriving at the last Read, or nil.
func (r *Reader) Upload() error { return r.upload }

// Read returns the digests of the present inputs. It takes the month's current record, since a
// month with neither data nor an export needs no training inputs.
func (r *Reader) Read(current step.Record) (in step.Inputs, err error) {
	r.upload = nil
	settings := r.Config.Monthly
	r.training.outcomes = r.labels.Read()
	in.Visible = settings.Learn && !settings.HideReports
	in.Codes = hex.EncodeToString(r.Terms.Codes[:])
	in.Export, err = r.Exports.Digest(r.Month)
	err = r.noteUpload(err)
	if err != nil || (in.Export == "" && !current.Exists()) {
		return in, err
	}
	text := fmt.Appendln(nil, settings.Learn, settings.HideReports, settings.TrainOn)
	for _, month := range r.Month.History() {
		// An error shows when the month is needed.
		record, _ := r.Folders.Record(month)
		digest := record.Export
		if record.Session == "" { // data that a session has used are never rebuilt
			present, _ := r.Exports.earlierDigest(month)
			digest = cmp.Or(present, digest)
		}
		text = fmt.Appendln(text, digest+record.Accepted)
	}
	if settings.Learn {
		if r.training.experience, err = r.readExperience(); err != nil {
			return in, err
		}
		text = append(text, r.training.outcomes.TrainingDigest...)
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

// noteUpload keeps an error about an unfinished upload for [Reader.Upload], and returns any other.
func (r *Reader) noteUpload(err error) error {
	if !errors.Is(err, export.ErrUnfinished) {
		return err
	}
	r.upload = err
	r.Notifier.WarnOnce("%v", err)
	return nil
}
