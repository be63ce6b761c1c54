package analysis

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/ledger/tabular"
)

// cause is a behaviour that raised a model's score, together with the behaviour's level, such as
// "high".
type cause struct{ behaviour, level string }

// causeMap holds the causes of the initial scores by account id, strongest first. It is nil unless
// the scores come from the bank's model. An account whose score was replaced has a nil entry.
type causeMap map[string][]cause

// modelScored reports whether a's initial score comes from the model. Only high scores have causes.
// A score of 1 without them marks a suspect or a report.
func (m causeMap) modelScored(a Account) bool {
	causes, listed := m[a.ID]
	return causes != nil || (m != nil && !listed && a.Initial < 1)
}

// readCauses reads reasons.csv. It skips rows whose score is not the account's initial score in
// this run. If all scores have been replaced in this way, it ignores the file.
func (r *Result) readCauses() (causeMap, error) {
	if r.Folder == "" {
		return nil, nil
	}
	path, causes := filepath.Join(r.Folder, store.ReasonsFile), make(causeMap)
	at, found := 0, false
	var someCurrent, someOutdated bool
	shared := make(map[cause]cause) // intern causes, since a CSV field keeps its whole row in memory
	err := eachRow(path, disk.ReadText, []string{"id", "score", "behaviour", "level"}, 4, func(cells []string) error {
		score, err := tabular.ParseScore(cells[1])
		if err != nil {
			return err
		}
		at, found = indexOf(r.ledger, cells[0], at)
		if !found {
			someOutdated = true
			return nil
		}
		account, c := r.ledger.Accounts[at], cause{cells[2], cells[3]}
		if math.Abs(account.Score-score) >= 1e-6 {
			someOutdated = someOutdated || account.Score < 1 // the rows of a suspect never match
			if _, listed := causes[account.ID]; !listed {
				causes[account.ID] = nil
			}
			return nil
		}
		someCurrent = true
		if _, known := shared[c]; !known {
			shared[c] = c
		}
		causes[account.ID] = append(causes[account.ID], shared[c])
		return nil
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%w; until it is restored or removed, the reasons do not reflect the model", err)
	case someOutdated && !someCurrent:
		return nil, nil
	}
	return causes, nil
}

// ModelWarning returns a warning if the initial scores come from a model that its training found to
// be hardly better than chance. Otherwise it returns "".
func (r *Report) ModelWarning() string {
	if r.Folder == "" || !store.Exists(filepath.Join(r.Folder, store.WeakModelFile)) {
		return ""
	}
	if causes, err := r.factCache.causes(); causes == nil && err == nil { // other scores have replaced the model's
		return ""
	}
	return WeakModel("the model of "+r.Run.Bank, "affect")
}

// WeakModel returns the warning about a model that is hardly better than chance. The verb is
// "affect" or "will affect".
func WeakModel(model, verb string) string {
	return model + " is hardly better than chance, yet its scores " + verb + " the ranking: " +
		"check a lead's payments before you rely on it"
}
