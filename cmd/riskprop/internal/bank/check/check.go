// Package check validates a bank's data before a run. It reports statistics, problems, the
// estimated cost of a run, and what the scores will reveal. It needs no server, key or data from
// other banks.
//
//   - check.go locates the data folders, loads the session's parameters and reads the data.
//   - facts.go computes statistics.
//   - cost.go estimates traffic, memory and CPU time.
//   - text.go prints the results.
package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/cache"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Options holds the flags of the check command.
type Options struct {
	Dir     flags.Folder  `arg:"" optional:"" help:"A bank's data folder, named after the bank, or a folder of such folders."`
	Data    flags.Folder  `placeholder:"DIR" xor:"data" help:"Same as the folder argument."`
	Config  string        `placeholder:"FILE" xor:"data" help:"Take the data folder and the participants from a member's configuration."`
	Session string        `placeholder:"FILE" help:"Session file to check against (default: the demo's settings)."`
	With    []config.Name `placeholder:"BANK,…" help:"Other banks that take part (default: those with a folder, or else all named in the transactions)."`
	ui.Format
}

// Validate requires either a folder argument or a --data or --config flag, but not both.
func (o Options) Validate() error {
	switch flagged := o.Data != "" || o.Config != ""; {
	case o.Dir == "" && !flagged:
		return errors.New("no data to check: pass a folder, --data or --config")
	case o.Dir != "" && flagged:
		return errors.New("a folder argument cannot be combined with --data or --config")
	}
	return nil
}

// bank holds the data of one bank being checked.
type bank struct {
	name, folder string

	// The following fields are set by report.read.
	members []string
	input   ledger.Files
	ledger  *ledger.Ledger
}

// Run checks the data and returns an error if they are unusable.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	o.Data = cmp.Or(o.Data, o.Dir)
	terms, err := termsOf(u, o.Session)
	if err != nil {
		return err
	}
	banks, members, err := o.banks(&terms)
	if err != nil {
		return err
	}
	r := &report{Banks: []*facts{}}
	var readable []bank
	terms.accounts = make(map[string]int)
	for _, b := range banks {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if err := r.read(u, &b, members, terms); err != nil {
			return err
		}
		if b.ledger != nil {
			readable = append(readable, b)
			terms.accounts[b.name] = len(b.ledger.Accounts)
		}
	}
	var ledgers []*ledger.Ledger
	for _, b := range readable {
		l, err := r.inspect(u, b, members == nil, terms)
		if err := cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		ledgers = append(ledgers, l)
	}
	if len(ledgers) > 1 {
		r.match(u, ledgers, terms)
	}
	if err := u.Report(r); err != nil || r.Problems == 0 {
		return err
	}
	return fmt.Errorf("found %s in the data that must be fixed before a run", human.Count(r.Problems, "problem"))
}

// report is the command's JSON output.
type report struct {
	Banks    []*facts                    `json:"banks"` // banks whose files were read successfully
	Matching map[string][]analysis.Match `json:"matching,omitempty"`
	Problems int                         `json:"problems"`
	Messages []string                    `json:"messages,omitempty"` // descriptions of the first problems in each file
}

// add records and prints err, which is either a single problem or a file's [ledger.Problems].
func (r *report) add(u *ui.UI, err error) {
	problems, ok := errors.AsType[*ledger.Problems](err)
	if !ok {
		problems = &ledger.Problems{First: []error{err}, Count: 1}
	}
	r.Problems += problems.Count
	for _, err := range problems.First {
		u.Note("%v", err)
		r.Messages = append(r.Messages, err.Error())
	}
	if more := problems.Count - len(problems.First); more > 0 {
		u.Note("and %d more in this file", more)
	}
}

// match compares the banks' ledgers, prints the result, and records the parties' refusals.
func (r *report) match(u *ui.UI, ledgers []*ledger.Ledger, t terms) {
	matched := ledger.Match(ledgers)
	r.Matching = folders.Matches(ledgers, matched)
	u.Say("")
	u.Matching(r.Matching, true)
	rules := propagate.BookRules{Own: t.CanStart(), Remedy: "check against a --session with max_unmatched: 1"}
	for i, m := range matched {
		if err := rules.Check(t.PropagateManifest, m.Peers); err != nil {
			r.add(u, fmt.Errorf("%s: %w", ledgers[i].Bank, err))
		}
	}
}

// terms holds the parameters of the planned run. They need not be able to start, since the audit of
// a past session reads the data under that session's rules.
type terms struct {
	schema.PropagateManifest
	fromFile bool           // whether a session file was given; if not, Periods comes from the data
	session  config.Session // parsed session file, or zero if none was given
	members  []string       // the banks that take part, sorted
	accounts map[string]int // number of accounts of each bank whose data were read
	hubLimit uint32         // hub_limit setting in the --config file, or 0
}

// keyBits returns the session's key size, or the default if its file has none.
func (t terms) keyBits() int { return cmp.Or(int(t.KeyBits), config.DefaultKeyBits) }

// source returns the word that messages use for an account that passes its score to another.
func (t terms) source() string {
	if t.Neighbourhood {
		return "counterparty"
	}
	return "payer"
}

func termsOf(u *ui.UI, path string) (terms, error) {
	if path == "" {
		manifest, err := config.Parameters{}.Propagate(1)
		return terms{PropagateManifest: manifest}, err
	}
	session, err := config.LoadSession(path)
	if err != nil {
		return terms{}, err
	}
	manifest, err := session.Propagation()
	if notice := session.Notice(); err == nil && notice != "" {
		u.Say("%s. If the session has begun, take this step only if riskprop status names it too.", notice)
	}
	return terms{PropagateManifest: manifest, fromFile: true, session: *session}, cmp.Or(err, session.CheckLines())
}

// banks returns the banks to check and the participants' names. members is nil if the participants
// must be inferred from the transactions.
func (o Options) banks(t *terms) (banks []bank, members []string, err error) {
	for _, name := range o.With {
		members = append(members, string(name))
	}
	if o.Config != "" {
		return o.banksFromConfig(members, t)
	}
	dir := string(o.Data)
	if _, err := os.Stat(filepath.Join(dir, store.AccountsFile)); err == nil {
		name, err := folders.Name(dir)
		return []bank{{name: name, folder: dir}}, members, err
	}
	// Either file marks a bank's folder, so that the loss of the other is reported.
	found, err := fs.Glob(os.DirFS(dir), "*/*.csv")
	found = slices.DeleteFunc(found, func(path string) bool {
		return filepath.Base(path) != store.AccountsFile && filepath.Base(path) != store.TransactionsFile
	})
	found = slices.CompactFunc(found, func(a, b string) bool { return filepath.Dir(a) == filepath.Dir(b) })
	if err != nil || len(found) == 0 {
		return nil, nil, fmt.Errorf("%s has no %s, nor do its subfolders: pass a bank's data folder",
			o.Data, store.AccountsFile)
	}
	for _, path := range found {
		folder := filepath.Join(dir, filepath.Dir(path))
		name, err := folders.Name(folder)
		if err != nil {
			return nil, nil, err
		}
		banks = append(banks, bank{name: name, folder: folder})
		if len(found) > 1 { // with a single folder, the participants come from --with or the transactions
			members = append(members, name)
		}
	}
	return banks, members, nil
}

// banksFromConfig returns the bank that the --config file describes. Its second result is members
// plus the names from the consortium file. It also sets t.hubLimit and, if t.Threshold is 0, copies
// the threshold from the consortium.
func (o Options) banksFromConfig(members []string, t *terms) ([]bank, []string, error) {
	party, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return nil, nil, err
	}
	if party.Data == "" {
		return nil, nil, fmt.Errorf("%s does not name a data folder: add the data key", o.Config)
	}
	t.hubLimit = party.HubLimit
	consortium, err := config.Load(party.Consortium, config.ParseConsortium)
	if party.Invitation != nil {
		_, ofMonth, _ := party.Invitation.Month(t.Covers) // nil unless the session covers a month of the invitation
		consortium = cmp.Or(ofMonth, consortium)
	}
	if err == nil {
		err = t.session.CheckCeilings(consortium)
	}
	if err == nil {
		members = append(members, consortium.Roster().Names()...)
		t.Threshold = cmp.Or(t.Threshold, uint32(consortium.Threshold))
	} else if !errors.Is(err, os.ErrNotExist) { // the consortium file may not exist yet
		return nil, nil, err
	}
	var dir string
	if t.fromFile {
		dir, err = party.DataDir(t.PropagateManifest)
	} else {
		dir, err = party.LatestDataDir()
	}
	return []bank{{name: party.Name, folder: dir}}, members, err
}

// read loads b's data. If the files can be opened but their contents do not form a valid ledger, it
// records the problems in r and leaves b.ledger nil.
func (r *report) read(u *ui.UI, b *bank, members []string, t terms) (err error) {
	u.Show("  reading %s …", b.folder)
	if b.input, err = config.ReadBank(b.folder); err != nil {
		return err
	}
	if err := config.CheckComplete(b.folder); err != nil {
		r.add(u, err)
		return nil
	}
	if members == nil {
		if members, err = folders.Named(b.name, b.input); err != nil {
			return err
		}
	}
	members = append(slices.Clone(members), b.name)
	slices.Sort(members)
	b.members = slices.Compact(members)
	// Include own funds (such as cash deposits) and income from non-members even if the session
	// ignores them, so that the report can break down all income by origin.
	all := propagate.Rules(t.PropagateManifest).WithHubLimit(t.hubLimit)
	all.OwnFunds, all.Outside = true, true
	l, err := cache.Reader{Progress: u.ShowReading}.Ledger(b.input, all.Compacted(), b.name, b.members)
	if err != nil {
		r.add(u, err)
		return nil
	}
	b.ledger = l
	return nil
}

// inspect prints b's statistics, records its problems and returns its ledger. guessed indicates
// that b.members was inferred from the transactions.
func (r *report) inspect(u *ui.UI, b bank, guessed bool, t terms) (*ledger.Ledger, error) {
	l, members := b.ledger, b.members
	t.members = members
	if !t.fromFile {
		t.Periods = uint32(l.Periods())
	}
	f := factsOf(l, t)
	labels, err := analysis.ReadLabels(b.folder, l)
	if err != nil {
		f.Warnings = append(f.Warnings,
			fmt.Sprintf("%v; until this is fixed, riskprop alone and riskprop plain reject the folder, "+
				"and a party writes no report", err))
	}
	nearCeiling, overCeiling := t.session.CheckAccounts(b.name, f.Accounts)
	f.Warnings = slices.Concat(f.Warnings, labels.Warnings.Texts(), config.FolderWarnings(b.folder),
		t.session.Warnings, nearCeiling, f.Cost.warnings(), l.SessionWarnings(t.Covers).Texts(),
		t.session.ScaleWarnings(l), analysis.DisclosureWarnings(l, labels.ByID, t.PropagateManifest))
	r.Banks = append(r.Banks, f)
	f.say(u, b.folder, t)
	if !guessed && l.Isolation() == "" {
		if err := analysis.CheckMembers(l, members); err != nil {
			u.Warn("%v", err)
		}
	}
	if guessed && len(f.Peers) > 0 {
		u.Say("This assumes that all other banks in the data (%d) take part. Use --with to list the participants.",
			len(f.Peers))
	}
	// If the data have more periods than the session, the extra periods may hold only transactions
	// that the session ignores. Reread the data under the session's rules to find out.
	if t.fromFile && f.Periods > int(t.Periods) {
		if l, err = b.input.Read(propagate.Rules(t.PropagateManifest).Compacted(), b.name, members); err != nil {
			return nil, err
		}
		f.Periods = l.Periods()
	}
	if err := l.CheckMonth(t.Covers); err != nil {
		r.add(u, err)
	}
	if overCeiling != nil {
		r.add(u, overCeiling)
	}
	for _, refusal := range f.refusals(t) {
		r.add(u, fmt.Errorf("%s: %s", b.name, refusal))
	}
	return l, nil
}

// refusals returns the reasons why a party with these data would refuse or abort the session.
func (f *facts) refusals(t terms) (reasons []string) {
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	switch {
	case f.Periods > 1 && t.Neighbourhood:
		add("the last period is %d, but the neighbourhood method needs a single period: "+
			"remove the period column from the transactions, or prepare them with time.period: all",
			f.Periods-1)
	case f.Periods > int(t.Periods):
		add("the last period is %d, but the session ends with period %d: remove the later periods, agree on more, "+
			"or prepare the data with time.period: all",
			f.Periods-1, t.Periods-1)
	}
	for _, peer := range f.Peers {
		if peer.Edges > int(t.MaxEdges) {
			add("there are %d transactions with %s, but the session's max_edges is %d: agree on a higher limit",
				peer.Edges, human.Printable(peer.Name), t.MaxEdges)
		}
	}
	if limit := int(t.MaxSingleSource); t.LimitDisclosure && t.MinSources < 2 && f.Payers[1] > limit {
		add("accounts with a single %s at other banks: %d, but the session's disclosure.max_single_source is %d; "+
			"agree on a higher limit, or on min_sources", t.source(), f.Payers[1], limit)
	}
	if _, err := propagate.PerCiphertext(t.PropagateManifest, t.keyBits()); err != nil {
		add("%v", err)
	}
	return reasons
}
