package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Previous describes the run that precedes a result.
type Previous struct {
	Run      Run
	Name     string // display name
	Recorded bool   // whether alerts were read from cases.csv rather than inferred from ranks
	current  *ledger.Ledger
	accounts []standing // indexed like current.Accounts
	dir      string     // absolute path of the run's folder
}

// folder returns the run's folder, or "" if p is nil.
func (p *Previous) folder() string { return cmp.Or(p, new(Previous)).dir }

// standing is an account's rank and alert status in the previous run.
type standing struct {
	rank  int
	alert bool
}

// of returns the standing of account id. p may be nil.
func (p *Previous) of(id string) standing {
	if p == nil {
		return standing{}
	}
	if at, found := p.current.Index(id); found {
		return p.accounts[at]
	}
	return standing{}
}

// month returns the month of a run, or "" if it has none.
func (r Run) month() string { return string(store.MonthOf(r.Session, r.Parameters["covers"])) }

// FindPrevious searches dir for the bank's run in the latest month before r's month, and returns
// its folder, or "" if there is none. It chooses among a month's runs as [config.Party.Results]
// does, but favours r's method among the runs that are not superseded. A run with a damaged
// run.json is dated by its folder name. Local reports are ignored.
func (r *Result) FindPrevious(dir string) (folder string) {
	runs, _ := store.Runs(dir) // dir may not exist before the first run
	runs = slices.DeleteFunc(runs, func(run store.Run) bool { return !isOwn(run, r.Run.Bank) || run.Local != nil })
	latest, _ := store.LatestBefore(runs, store.Month(r.Run.month()), r.compareRuns)
	return latest.Dir
}

// isOwn reports whether run belongs to bank. It returns true for a damaged run.
func isOwn(run store.Run, bank string) bool {
	return run.Bank == bank || (run.Err != nil && !run.Missing())
}

// compareRuns orders one month's runs so that the preferred run sorts last. If [store.Run.Rank]
// ties, it favours r's method, since a consortium may run several methods and their rankings are
// not comparable.
func (r *Result) compareRuns(a, b store.Run) int {
	sameMethod := func(run store.Run) int {
		if run.Method == r.Run.Method {
			return 1
		}
		return 0
	}
	return cmp.Or(a.Rank()-b.Rank(), sameMethod(a)-sameMethod(b), store.Compare(a, b))
}

// ErrOtherAccounts is wrapped by [Result.ReadPrevious] if the two runs have no account in common.
var ErrOtherAccounts = errors.New("no accounts in common with this run")

// ReadPrevious reads an earlier run of the bank, whose scores.csv or folder is path. A report marks
// open alerts that were also alerts in that run as repeated. A table that has changed is read from
// its original, with a call of warn, if set. If cases.csv is missing or unreadable and has no
// original, the alerts are estimated from the scores. Errors may contain account ids.
func (r *Result) ReadPrevious(path string, warn store.Warn) (*Previous, error) {
	path = findScores(path)
	dir := filepath.Dir(path)
	run, scores, err := readStored(path, asWritten(warn))
	switch {
	case err != nil:
		return nil, err
	case run.Bank != r.Run.Bank:
		return nil, fmt.Errorf("%s belongs to %s: specify an earlier run of %s",
			dir, human.Printable(run.Bank), human.Printable(r.Run.Bank))
	case r.Run.month() != "" && run.month() > r.Run.month():
		return nil, fmt.Errorf("%s covers %s, which is after %s: swap the two runs", dir, run.month(), r.Run.month())
	}
	alerts := readAlerts(filepath.Join(dir, run.FileName(store.CasesFile)), scores, warn)
	p := &Previous{Run: run, Name: cmp.Or(run.Parameters["covers"], run.month(), dir), Recorded: alerts != nil,
		current: r.ledger, accounts: make([]standing, len(r.ledger.Accounts))}
	current := make([]ledger.Score, len(r.ledger.Accounts))
	for i, a := range r.ledger.Accounts {
		current[i].ID = a.ID
	}
	both := [2][]ledger.Score{current, scores}
	if err := alignIDs([2]string{"this run", path}, both, run.Data == r.Run.Data); err != nil {
		return nil, unusable(err)
	}
	joint, ranks := openRanking(scores), make([]int, len(scores))
	parallel.Each(len(scores), stride, func(i int) { ranks[i], _ = joint.of(scores[i].Final) })
	shared, next := 0, 0
	if alerts == nil {
		alerts = inferAlerts(run, scores)
	}
	for i, s := range scores {
		at, found := indexOf(r.ledger, s.ID, next)
		if !found {
			continue
		}
		then := standing{alert: alerts[i]}
		// Leave accounts without risk unranked: they all tie, possibly at a misleadingly high rank.
		if !s.Withheld && run.hasRisk(s.Final) {
			then.rank = ranks[i]
		}
		p.accounts[at] = then
		next = at + 1
		shared++
	}
	if shared == 0 && len(scores) > 0 && len(current) > 0 {
		return nil, fmt.Errorf("%s has %w: specify a run with the same account ids", path, ErrOtherAccounts)
	}
	p.dir, err = filepath.Abs(dir)
	return p, err
}

// inferAlerts estimates from scores which accounts were alerts under the default [Limits]. The
// result is keyed by index in scores.
func inferAlerts(run Run, scores []ledger.Score) map[int]bool {
	var order []int
	for i, s := range scores {
		if !s.Withheld {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(scores[b].Final, scores[a].Final) })
	known := without(order, func(i int) bool { return scores[i].Initial < 1 })
	others := without(order, func(i int) bool { return scores[i].Initial == 1 })
	least, most := 0.0, topCount(len(scores))
	if len(others) > 0 {
		least = run.minAlertScore(len(scores), scores[others[0]].Final, scores[others[len(others)/2]].Final)
	}
	alerts := make(map[int]bool)
	for _, i := range slices.Concat(known[:min(len(known), most)], others[:min(len(others), most)]) {
		alerts[i] = run.hasRisk(scores[i].Final) && scores[i].Final >= least
	}
	return alerts
}

// readAlerts returns the alerts in the cases.csv at path as indices into scores, which must be
// sorted by id. It returns nil if the file is missing, and warns and returns nil if it is
// unreadable.
func readAlerts(path string, scores []ledger.Score, warn store.Warn) map[int]bool {
	alerts := make(map[int]bool)
	err := eachRow(path, asWritten(warn), []string{"id", "role"}, 2, func(cells []string) error {
		if alert, err := isAlert(cells[1]); !alert {
			return err
		}
		at, found := slices.BinarySearchFunc(scores, cells[0], compareID)
		if !found {
			return fmt.Errorf("account %s is not in that run's scores", ledger.Quote(cells[0]))
		}
		alerts[at] = true
		return nil
	})
	if err == nil {
		return alerts
	}
	if value, ok := errors.AsType[*ledger.ValueError](err); ok { // the cause may quote an id or a note
		err = fmt.Errorf("%s: the role is invalid, or the account is not in that run's scores", value.Where)
	}
	if !errors.Is(err, fs.ErrNotExist) && warn != nil {
		warn("%v; until this is corrected, that run's alerts are estimated from its scores", err)
	}
	return nil
}
