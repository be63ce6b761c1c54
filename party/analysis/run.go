package analysis

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"riskprop/bus/disk"
	"riskprop/crypto/fixed"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/plain"
	"riskprop/schema"
)

// The files that a bank gets beside scores.csv.
const (
	RunFile    = "run.json"
	ReportFile = "report.html"
	CasesFile  = "cases.csv"
	GraphFile  = "cases.graphml"
)

// Run is the content of run.json: from what the scores beside it were computed, and how. Scores are
// only comparable with those of a run with the same parameters.
type Run struct {
	Software   string            `json:"software"`
	Bank       string            `json:"bank"`
	Session    string            `json:"session,omitempty"`    // none if the bank has computed alone
	Consortium string            `json:"consortium,omitempty"` // its fingerprint
	Banks      []string          `json:"banks"`                // whose payments count, this one included
	Delta      []float64         `json:"delta"`                // of each iteration of a period
	Periods    int               `json:"periods"`
	Rules      Rules             `json:"rules"`
	Parameters map[string]string `json:"parameters,omitempty"` // all that the members have signed
	Data       Data              `json:"data"`
	LeftOut    LeftOut           `json:"left_out"`
	Withheld   int               `json:"withheld"` // scores that were not opened, since they could reveal foreign ones

	Protocol int     `json:"protocol,omitempty"`
	Matching []Match `json:"matching,omitempty"`
	// Unconfirmed is income that the paying bank does not list, as indexes of the ledger's edges.
	// It counts with a score of 0. The neighbourhood method has outgoing edges here too.
	Unconfirmed []int `json:"unconfirmed_income,omitempty"`

	Method    string  `json:"method,omitempty"`     // empty for flow
	Noise     float64 `json:"noise,omitempty"`      // σ of the noise on the scores from other banks
	OpenShare float64 `json:"open_share,omitempty"` // 0: all accounts
	Opened    int     `json:"opened,omitempty"`     // accounts with a joint score, with neighbourhood or AlertShare

	AlertShare float64 `json:"alert_share,omitempty"` // of the accounts that can have a joint score; 0: no such limit

	Transcript string `json:"transcript,omitempty"` // hash of the session's heads, as an audit shows it

	SupersededBy string `json:"superseded_by,omitempty"` // the session that has repeated the month: see Supersede

	Absent []string `json:"absent,omitempty"` // members without which the month has run
	Local  *Local   `json:"local,omitempty"`  // nil unless this is a local report

	DataFolder string `json:"data_folder,omitempty"` // relative to the run's folder, with slashes
}

// marshal returns the text of run.json.
func (r Run) marshal() []byte { return marshal(r) }

func marshal[T Run | frozen | Earned](content T) []byte {
	text, err := json.MarshalIndent(content, "", "  ")
	if err != nil {
		panic("analysis: " + err.Error()) // numbers and texts can be encoded
	}
	return append(text, '\n')
}

// Rules are [ledger.Rules].
type Rules struct {
	OwnFunds  bool     `json:"own_funds"`
	LeaveOut  []string `json:"leave_out"`
	Outside   bool     `json:"outside"`
	Reconcile bool     `json:"reconcile,omitempty"`

	Neighbourhood bool         `json:"neighbourhood,omitempty"`
	MinAmount     fixed.Amount `json:"min_amount,omitzero"`
	Itemize       bool         `json:"-"`
	Compact       bool         `json:"-"`
	Absent        []string     `json:"-"`
	HubLimit      uint32       `json:"hub_limit,omitempty"`
}

// outside says what payments from banks that do not take part do.
func (r Rules) outside() string {
	if r.Outside {
		return "are included with a score of 0"
	}
	return "are excluded"
}

// kinds returns the kinds of payments that do not count.
func (r Rules) kinds() string { return cmp.Or(strings.Join(r.LeaveOut, ", "), "none") }

// Data describes the bank's data, as far as they count.
type Data struct {
	Digest   string `json:"digest"` // of the content; it does not depend on how the files are written
	Accounts int    `json:"accounts"`
	Payments int    `json:"payments"` // with the same source, destination and period they are one

	Private int `json:"private_scores,omitempty"` // accounts of whose initial score a part stayed in the bank
}

// LeftOut says which rows of the data did not count, and why.
type LeftOut struct {
	Unscored    int    `json:"accounts_without_score"`     // that have paid others
	Kinds       int    `json:"payments_of_left_out_kinds"` // see Rules
	FromOutside int    `json:"payments_from_other_banks"`  // that do not take part; 0 if they count by the Rules
	ToOutside   int    `json:"payments_to_other_banks"`    // that do not take part
	Peers       []Peer `json:"payments_not_agreed,omitempty"`

	// Dropped is income that the paying bank leaves out or, in protocol 4, does not list alike, as
	// indexes of the ledger's edges. The bank's own data do not tell that. The neighbourhood method
	// has outgoing edges here too.
	Dropped []int `json:"income_not_agreed,omitempty"`

	Small int `json:"edges_below_min_amount,omitempty"` // by the bank's own amounts
}

// Peer counts the payments with a bank that lists some of them differently.
type Peer struct {
	Bank          string `json:"bank"`
	Agreed        int    `json:"agreed"`
	OnlyHere      int    `json:"only_here"`
	OnlyThere     int    `json:"only_there"`
	AmountsDiffer int    `json:"amounts_differ"`
}

// newRun describes a run with the parameters of a session.
func newRun(m schema.PropagateManifest, banks []string) Run {
	run := Run{Session: m.Session, Banks: banks, Periods: int(m.Periods), Parameters: make(map[string]string)}
	run.Protocol = int(m.Protocol())
	run.Noise = float64(m.Noise) / schema.ShareUnit
	run.OpenShare = float64(m.OpenShare) / schema.ShareUnit
	run.AlertShare = float64(m.AlertShare) / schema.ShareUnit
	for _, d := range m.Delta {
		run.Delta = append(run.Delta, math.Ldexp(float64(d), -int(m.WeightBits)))
	}
	for _, f := range m.Fields() {
		run.Parameters[f.Name] = f.Value
	}
	if m.Key == [32]byte{} && (!m.OwnKey() || m.Roster == [32]byte{}) { // computed in the clear
		run.Parameters["key"], run.Parameters["roster"] = "", ""
	}
	return run
}

// setMatching records how the bank's ledger matched those of the other banks.
func (r *Run) setMatching(l *ledger.Ledger, m ledger.Matching) {
	r.Matching = Matches(l.Rules, m)
	r.LeftOut.Dropped = l.Income(m, ledger.Ignored)
	r.Unconfirmed = l.Income(m, ledger.Unconfirmed)
	for _, p := range m.Peers {
		if p.OnlyHere+p.OnlyThere+p.AmountsDiffer > 0 {
			r.LeftOut.Peers = append(r.LeftOut.Peers, Peer{p.Peer, p.Agreed, p.OnlyHere, p.OnlyThere, p.AmountsDiffer})
		}
	}
}

// deltas returns the δ of each iteration in words. A session rounds them to binary fractions, which
// is not seen here.
func (r Run) deltas() string {
	if r.AlertShare > 0 { // its fractions are too short for nine digits
		return cmp.Or(r.Parameters["delta"], "none")
	}
	list := make([]string, len(r.Delta))
	for i, d := range r.Delta {
		list[i] = strconv.FormatFloat(d, 'g', 9, 64)
	}
	return cmp.Or(strings.Join(list, " "), "none")
}

// NotOpened returns the number of accounts that open_share or alert_share has kept closed.
func (r Run) NotOpened() int {
	if r.OpenShare+r.AlertShare == 0 {
		return 0
	}
	return r.Data.Accounts - r.Opened - r.Withheld
}

// openShare returns OpenShare or AlertShare in words.
func (r Run) openShare() string { return fmt.Sprintf("%.6g %%", 100*(r.OpenShare+r.AlertShare)) }

// minSources returns the session's min_sources, or 0 if it has none.
func (r Run) minSources() int {
	k, _ := strconv.Atoi(r.Parameters["min_sources"])
	return k
}

// exceptions says why alert_share can keep an account closed that ranks first jointly.
func (r Run) exceptions() string {
	text := "with ties at the cut-off broken at random"
	if k := r.minSources(); k > 0 {
		text += fmt.Sprintf(". Under min_sources, a score is not released, whatever its rank, "+
			"if it depends on other banks, but on fewer than %d of their accounts", k)
	}
	return text
}

// hasBasis reports whether scores.csv has the column basis.
func (r Run) hasBasis() bool { return r.Rules.Neighbourhood || r.AlertShare > 0 }

// floor returns the lowest score: that of an account without any risk in or around it.
func (r Run) floor() float64 { return ledger.Rules(r.Rules).Score(ledger.Account{}, 0).Final }

// Result is what a bank gets from a run.
type Result struct {
	Run      Run
	Accounts []Account     // sorted by rank, then id; withheld scores come last
	Labels   ledger.Labels // see ReadLabels
	Limits   Limits
	Folder   string // of the bank's data, for any reasons.csv; Read sets it

	// For the commands on the page: the folder of the run, which Read sets, that of the report if
	// it is another, and the bank's configuration if they are not run in its folder.
	RunFolder, ReportFolder, Config string

	ledger    *ledger.Ledger                // compact; its Payments are never nil
	network   *network                      // of the ledger
	previous  *previous                     // nil unless Follow was called
	unmatched func(folder string) disk.File // nil unless the result is from Joint
	own       storedRun                     // without its run; see Freeze
	history   []storedRun                   // see ReadHistory

	withheldRanks []int // the ranks alone of the accounts whose scores are withheld, ascending

	// Each of these computes its value once.
	book func() *book
	work func() *casework

	factCache *factCache // shared by the explainers of this result
}

// Currency returns that of the amounts, as the transactions or prepare have named it, or "".
func (r *Result) Currency() string {
	return cmp.Or(r.ledger.Payments.Currency, config.PreparedCurrency(r.Folder))
}

// endpoint returns an account of the bank.
func (r *Result) endpoint(id string) ledger.Endpoint {
	return ledger.Endpoint{Bank: r.Run.Bank, ID: id}
}

// newResult works out what the scores of a bank mean. It completes the description of the run.
func newResult(run Run, l *ledger.Ledger, scores []ledger.Score) *Result {
	run.Software = config.Build()
	run.Bank = l.Bank
	run.Rules = Rules(l.Rules)
	run.Data = Data{Digest: fmt.Sprintf("%x", l.Digest()), Accounts: len(l.Accounts), Payments: l.Len()}
	for _, a := range l.Accounts {
		if a.Private > 0 {
			run.Data.Private++
		}
	}
	run.LeftOut.Unscored = l.Counts.Unscored
	run.LeftOut.Kinds = l.Counts.LeftOut
	run.LeftOut.FromOutside = l.Counts.FromOutside
	run.LeftOut.ToOutside = l.Counts.ToOutside
	if l.Rules.Outside {
		run.LeftOut.FromOutside = 0
	}
	bases := make(map[ledger.Basis]int)
	for _, s := range scores {
		bases[s.Basis()]++
	}
	run.Withheld = bases[ledger.BasisWithheld]
	run.LeftOut.Small = l.Counts.Small
	if l.Rules.Neighbourhood {
		run.Method, run.Delta = schema.Neighbourhood, []float64{}
	}
	if run.hasBasis() {
		run.Opened = bases[ledger.BasisJoint]
	}
	run.Rules.Itemize, run.Rules.Compact = false, false
	run.Rules.Absent = nil
	run.Absent = l.Rules.Absent
	l = new(*l.Compact().Without(run.LeftOut.Dropped))
	l.Payments = l.Itemized()
	r := &Result{Run: run, ledger: l, network: newNetwork(l, run)}
	r.Accounts = table(r.network, scores, run)
	r.book = sync.OnceValue(func() *book { return newBook(r) })
	r.factCache = newFactCache(r)
	r.work = sync.OnceValue(func() *casework { return newCasework(r) })
	for _, a := range r.Accounts[r.ranked():] {
		r.withheldRanks = append(r.withheldRanks, a.RankAlone)
	}
	slices.Sort(r.withheldRanks)
	return r
}

// Joint returns the result of a session for a bank, given the scores of all accounts of its ledger.
// For complete amounts and cases, read the ledger with [ledger.Rules.Itemize].
func Joint(m schema.PropagateManifest, banks []string, l *ledger.Ledger, matching ledger.Matching,
	scores []ledger.Score) *Result {
	run := newRun(m, banks)
	run.setMatching(l, matching)
	r := newResult(run, l, scores)
	r.unmatched = func(folder string) disk.File { return Unmatched(folder, l, matching) }
	return r
}

// Alone returns what a bank sees without the others, whose accounts count with a score of 0. Delta
// has the damping of each iteration of a period. The neighbourhood method ignores it, and needs a
// ledger that passes [ledger.Ledger.CheckPeriods].
func Alone(l *ledger.Ledger, banks []string, delta []float64) *Result {
	return Run{Banks: banks, Delta: delta, Periods: l.Periods()}.resultAlone(l)
}

func (r Run) resultAlone(l *ledger.Ledger) *Result {
	scores := plain.Alone(l, nil).Propagate(r.Delta, r.Periods)[0].Scores
	for i := range scores {
		scores[i].Local = l.Rules.Neighbourhood
	}
	return newResult(r, l, scores)
}

// Paths returns the paths of the files of a result in a folder.
// It is exported for riskprop's own commands.
func Paths(folder string) []string {
	return append([]string{filepath.Join(folder, config.ScoresFile), filepath.Join(folder, RunFile)},
		ReportPaths(folder)...)
}

// ReportPaths returns those of them that follow from the others and from the bank's data.
// It is exported for riskprop's own commands.
func ReportPaths(folder string) []string {
	return []string{filepath.Join(folder, ReportFile), filepath.Join(folder, CasesFile),
		filepath.Join(folder, GraphFile), filepath.Join(folder, earnedFile)}
}

// JointPaths is like Paths for a run with other banks, which also writes unmatched.csv.
// It is exported for riskprop's own commands.
func JointPaths(folder string) []string {
	return append(Paths(folder), filepath.Join(folder, UnmatchedFile))
}

// Size returns how many bytes the files of a result take, or a bit more.
// It is exported for riskprop's own commands.
func Size(accounts int) int64 {
	return 100_000 + 400*int64(min(accounts, DefaultTop)) + 20_000*int64(head(accounts)) + 250*int64(accounts)
}

// Write writes the files of [Paths] and, for a joint run, unmatched.csv into a folder, for the
// owner alone. They replace files of the same names, once all are complete.
func (r *Result) Write(dir string) error {
	return disk.Output{Dir: dir, Private: true}.Write(r.Files("")...)
}

// Files returns the result as files in a folder.
func (r *Result) Files(folder string) []disk.File {
	paths := Paths(folder)
	paths[0] = filepath.Join(folder, r.Run.FileName(config.ScoresFile))
	scores := func(to io.Writer) error { return writeScores(to, r.Run, r.Accounts) }
	run := r.Run
	run.DataFolder = relativePath(r.RunFolder, r.Folder)
	list := []disk.File{{Path: paths[0], Text: scores}, {Path: paths[1], Data: run.marshal()}}
	if r.own.state == stateRecorded { // before the cases, which show that it is too late to freeze
		path := filepath.Join(folder, r.Run.FileName(FrozenFile))
		list = append(list, disk.File{Path: path, Data: marshal(r.own.frozen)})
	}
	list = append(list, r.ReportFiles(folder)...)
	if r.unmatched != nil {
		list = append(list, r.unmatched(folder))
	}
	return list
}

// ReportFiles returns the files of [ReportPaths].
func (r *Result) ReportFiles(folder string) []disk.File {
	path := func(name string) string { return filepath.Join(folder, r.Run.FileName(name)) }
	return []disk.File{{Path: path(ReportFile), Data: r.html()},
		{Path: path(CasesFile), Text: r.writeCases}, {Path: path(GraphFile), Text: r.writeGraph},
		{Path: path(earnedFile), Data: marshal(r.Earned())}}
}
