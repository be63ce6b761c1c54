package analysis

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

// History holds what a bank's earlier reports have stored. The zero value is empty.
type History struct {
	previous *Previous   // earlier run to compare with, or nil
	own      storedRun   // this run's alerts
	earlier  []storedRun // the bank's earlier runs
	spare    listing     // the listing in the data folder of this run's month
	listings Listings    // of all months, including later ones
}

// storedRun holds the data that Earned needs from a run's folder.
type storedRun struct {
	frozen
	run     store.Run
	state   string
	written bool // whether store.CasesFile or an alert snapshot exists; if so, its alerts are not frozen
}

// storedIn returns a store.Run that identifies r in the folder dir.
func (r Run) storedIn(dir string) store.Run {
	run := store.Run{Dir: dir, Session: r.Session, Parameters: r.Parameters}
	run.Data.Digest = r.Data.Digest
	if r.Local != nil {
		run.Local = new(struct{})
	}
	return run
}

func readStoredRun(run store.Run) storedRun {
	s := storedRun{run: run}
	s.frozen, s.state = readFrozen(run)
	s.written = s.state != stateUnrecorded || store.Exists(run.Path(store.CasesFile))
	return s
}

func (s storedRun) month() string { return cmp.Or(string(s.run.Month()), s.Month) }

// ReadHistory loads the alert snapshots (see [store.FrozenFile]) of this run and the bank's earlier
// runs. dir is this run's folder, and need not exist. Earlier runs are found in sibling folders,
// and by following [Earned.Previous] back from previous, which may be nil. A damaged run is not an
// error; [Report.Earned] flags it.
func (r *Result) ReadHistory(dir string, previous *Previous) History {
	dir, _ = filepath.Abs(dir) // fails only if the working directory is unknown
	h := History{previous: previous}
	h.own.run.Dir = dir
	if old := store.ReadRun(dir); old.Err != nil || old.Data.Digest == r.Run.Data.Digest {
		h.own = readStoredRun(r.Run.storedIn(dir))
	}
	data := make(map[string]string)
	if month := r.Run.month(); month != "" {
		h.spare = readSpare(r.Folder)
		data[month] = r.Folder
	}
	if h.own.written && (h.own.Listed != nil || h.spare.covers(dir)) {
		h.own.listing = h.own.with(h.spare, r.spelling)
	}
	chain := []string{dir}
	for at := previous.folder(); at != "" && !slices.Contains(chain, at); at = linkedRun(at) {
		chain = append(chain, at)
	}
	slices.Reverse(chain)
	var runs []store.Run
	var parents []string
	for _, at := range chain {
		runs = append(runs, store.ReadRun(at))
		parents = append(parents, store.ScoresOf(at))
	}
	for _, parent := range slices.Compact(parents) {
		neighbours, _ := store.AllRuns(parent) // the folder may not exist before the first run
		runs = append(runs, neighbours...)
	}
	var all []storedRun
	seen := make(map[string]bool)
	for i, run := range runs {
		if !isOwn(run, r.Run.Bank) || seen[run.Dir] {
			continue
		}
		seen[run.Dir] = true
		s := readStoredRun(run)
		all = append(all, s)
		isEarlier := i < len(chain) || (s.month() != "" && s.month() <= r.month())
		if isEarlier && (run.Dir != dir || run.Local != nil) {
			h.earlier = append(h.earlier, s)
		}
	}
	h.listings = newListings(all, data)
	return h
}

// linkedRun returns the folder recorded as [Earned.Previous] by the run in dir, or "".
func linkedRun(dir string) string {
	var e struct{ Previous string }
	text, _ := disk.ReadText(filepath.Join(dir, store.EarnedFile)) // an unreadable file ends the chain of runs
	if json.Unmarshal(text, &e) != nil || e.Previous == "" {
		return ""
	}
	return filepath.Join(dir, e.Previous)
}

// Concerns returns a function that reports whether an account's labels can affect a report on the
// data l. That is the case if the account is in l, or was an alert of an earlier run.
func (h History) Concerns(l *ledger.Ledger) func(id string) bool {
	alerts := make(map[string]bool)
	for _, run := range h.earlier {
		for id := range run.listedBy() {
			alerts[ledger.NormalizeID(id)] = true
		}
	}
	return func(id string) bool {
		_, own := l.Index(id)
		return own || alerts[ledger.NormalizeID(id)]
	}
}
