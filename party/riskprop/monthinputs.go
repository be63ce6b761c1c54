package riskprop

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/sent"
)

// settings is a snapshot of a month's configuration and invitation, used to detect changes.
type settings struct {
	party      config.Party
	monthly    config.Monthly
	session    config.Session
	invitation string
}

func (m *Month) settings() *settings {
	s := &settings{*m.Config, *m.Config.Monthly, *m.Session, m.Config.Invitation.Digest()}
	s.session.Ceilings = maps.Clone(s.session.Ceilings)
	s.party.Monthly = nil
	s.party.Invitation = nil
	return s
}

// errReloaded tells Month.Run to restart the month's work with the new settings.
var errReloaded = errors.New("the configuration or the invitation has changed")

// reload rereads the configuration and the invitation, and returns errReloaded if they have
// changed.
func (w *monthWork) reload() (err error) {
	w.reloaded, err = LoadMonth(w.configFile, w.Name())
	switch {
	case err != nil || reflect.DeepEqual(w.reloaded.loaded, w.loaded):
		return err
	case !reflect.DeepEqual(w.settings(), w.loaded): // reloading would discard the caller's in-memory changes
		return fmt.Errorf("%v: reload the month with LoadMonth and run it again", errReloaded)
	}
	return errReloaded
}

// snapshot collects the input of [step.Next] from the disk and from the log records read so far. It
// returns errReloaded if the month must restart with new settings.
func (w *monthWork) snapshot() (step.Snapshot, error) {
	s := step.Snapshot{
		Self: w.Config.Name, Mode: step.Run, Now: time.Now().Unix(), Late: w.late,
		Terms: client.MonthTerms(w.terms), Call: w.call,
		DifferentAmounts: strings.Join(w.Config.AllowDifferentAmounts, " "),
	}
	var err error
	if w.record, err = w.folders.Record(w.month); err != nil {
		return s, err
	}
	s.Record = w.record
	s.Damaged = store.CheckData(w.folders.Dir(w.month), store.DataFiles...) != nil
	s.Results = w.reports.HasJointResult(w.month, w.record)
	if w.record.Finished() && !s.Results && s.Terms.Owns(w.record.Session) {
		w.notifier.WarnOnce("%s or %s in %s is missing, incomplete or unreadable "+
			"(riskprop report --month %s says why), and must be recovered from the log",
			store.ScoresFile, store.RunFile, w.files().RunDir(w.record.Session), w.month)
	}
	if w.DryRun {
		s.Mode = step.DryRun
	}
	if w.DryRun && !w.folders.Staged(w.month) {
		s.Record.Training = "" // force the data to be prepared again, to show their warnings
	}
	for _, session := range w.files().KeptSessions(w.month) {
		if s.Terms.Owns(session) {
			s.Kept = session
		}
	}
	if w.reader != nil {
		s.Fold = w.reader.Fold
	}
	reloadErr := w.reload()
	if errors.Is(reloadErr, errReloaded) {
		return s, reloadErr
	}
	s.Inputs, err = w.inputs.Read(w.record)
	s.Uploading = w.inputs.Upload() != nil
	// Hide reported accounts if the configuration cannot be reloaded. The user may have made a typo
	// while trying to set "reports: hidden".
	s.Inputs.Visible = s.Inputs.Visible && reloadErr == nil
	w.inputErr = cmp.Or(reloadErr, err)
	// Ignore dataErr during an upload. Preparation may have failed because the export was still
	// changing.
	s.Broken = w.inputErr != nil || (w.dataErr != nil && !s.Uploading)
	var inherited int
	s.Sent, inherited, err = sent.Sessions(w.Config, w.Name())
	manifest, _ := w.Session.Propagation() // an invitation's sessions are always propagations
	s.MaxRuns = cmp.Or(int(manifest.MaxRuns), inherited, w.terms.MaxRuns)
	return s, err
}
