// Package check looks at the data of a bank before it takes part in anything. It says what is in
// them, what is wrong, what a run costs the bank, and what its scores will reveal. It needs nobody
// else: no server, no key and no data of other banks.
//
//   - check.go finds the folders and the terms, and reads the data.
//   - facts.go counts.
//   - cost.go estimates traffic, memory and computing time.
//   - text.go says it all.
package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/crypto/fixed"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Options name the data to look at.
type Options struct {
	Data    param.Folder  `placeholder:"DIR" xor:"data" required:"" help:"Folder of a bank, which has the bank's name, or a folder with one for each of several banks."`
	Config  string        `placeholder:"FILE" xor:"data" required:"" help:"Configuration of a member, in place of --data: says where its data are, and who takes part."`
	Session string        `placeholder:"FILE" help:"Parameters of a propagation (default: the usual rules, with 3 iterations)."`
	With    []config.Name `placeholder:"BANK,…" help:"Other banks that take part (default: all that have a folder beside it in --data, or else all that the transactions name)."`
}

// bank is a bank whose data are looked at.
type bank struct{ name, folder string }

// Run looks at the data. It returns an error if they cannot be used.
func (o Options) Run(ctx context.Context, u *ui.UI) error {
	terms, err := termsOf(u, o.Session)
	if err != nil {
		return err
	}
	banks, members, err := o.banks()
	if err != nil {
		return err
	}
	bad := 0
	var ledgers []*ledger.Ledger
	for _, b := range banks {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		l, problems, err := look(u, b, members, terms)
		if err != nil {
			return err
		}
		if bad += problems; l != nil {
			ledgers = append(ledgers, l)
		}
	}
	if len(ledgers) > 1 {
		bad += match(u, ledgers, terms)
	}
	if bad > 0 {
		return fmt.Errorf("problems in the data: %d; correct them before a run", bad)
	}
	return nil
}

// match shows how the data of several banks match, and returns the number of problems with that.
func match(u *ui.UI, ledgers []*ledger.Ledger, t terms) (problems int) {
	matched := ledger.Match(ledgers)
	u.Say("")
	u.Matching(folders.Matches(ledgers, matched))
	for i, m := range matched {
		for _, p := range m.Peers {
			if propagate.ExceedsUnmatched(t.PropagateManifest, p) {
				u.Note("%s: more is unmatched with %s than max_unmatched of the session allows", ledgers[i].Bank, p.Peer)
				problems++
			}
		}
	}
	return problems
}

// terms are the parameters of the run that is planned.
type terms struct {
	schema.PropagateManifest
	fromFile bool // otherwise the data say how many periods there are
}

// iterations is the number of iterations where no session says another.
const iterations = 3

func termsOf(u *ui.UI, path string) (terms, error) {
	if path == "" {
		rules := ledger.DefaultRules()
		return terms{PropagateManifest: schema.PropagateManifest{
			Version: schema.ManifestVersion2,
			Delta:   make([]uint64, iterations), ScoreBits: config.DefaultScoreBits, WeightBits: config.DefaultWeightBits,
			OwnFunds: rules.OwnFunds, Outside: rules.Outside, MaxEdges: config.DefaultMaxEdges,
		}}, nil
	}
	session, err := config.LoadSession(path)
	if err != nil {
		return terms{}, err
	}
	manifest, err := session.Propagation()
	if notice := session.Notice(); err == nil && notice != "" {
		u.Say("%s", notice)
	}
	return terms{manifest, true}, err
}

// banks returns the banks to look at, and the names of all that take part; nil if the transactions
// are to tell that.
func (o Options) banks() (banks []bank, members []string, err error) {
	for _, name := range o.With {
		members = append(members, string(name))
	}
	if o.Config != "" {
		return o.configured(members)
	}
	dir, err := filepath.Abs(string(o.Data)) // "." has a name, too
	if err != nil {
		return nil, nil, err
	}
	if _, err := os.Stat(filepath.Join(dir, config.AccountsFile)); err == nil {
		name := filepath.Base(dir)
		return []bank{{name, string(o.Data)}}, members, schema.ValidateName(name)
	}
	found, err := filepath.Glob(filepath.Join(dir, "*", config.AccountsFile))
	if err != nil || len(found) == 0 {
		return nil, nil, fmt.Errorf("%s holds no %s, and no folder in it does: name the folder of a bank", o.Data, config.AccountsFile)
	}
	for _, path := range found {
		name := filepath.Base(filepath.Dir(path))
		if err := schema.ValidateName(name); err != nil {
			return nil, nil, fmt.Errorf("%s: a folder is named after its bank: %w", filepath.Dir(path), err)
		}
		banks = append(banks, bank{name, filepath.Join(string(o.Data), name)})
	}
	if len(banks) > 1 { // or else the transactions tell who takes part
		for _, b := range banks {
			members = append(members, b.name)
		}
	}
	return banks, members, nil
}

// configured returns the bank of a configuration, and the members of its consortium.
func (o Options) configured(members []string) ([]bank, []string, error) {
	party, err := config.Load(o.Config, config.ParseParty)
	if err != nil {
		return nil, nil, err
	}
	if party.Data == "" {
		return nil, nil, fmt.Errorf("%s names no folder with data: add it under data", o.Config)
	}
	consortium, err := config.Load(party.Consortium, config.ParseConsortium)
	if err == nil {
		members = append(members, consortium.Roster().Names()...)
	} else if !errors.Is(err, os.ErrNotExist) { // there need not be a consortium yet
		return nil, nil, err
	}
	return []bank{{party.Name, party.Data}}, members, nil
}

// look says what is in the data of a bank, and returns them, if readable, and the number of
// problems with them.
func look(u *ui.UI, b bank, members []string, t terms) (l *ledger.Ledger, problems int, err error) {
	u.Show("  reading %s …", b.folder)
	input, err := config.ReadBank(b.folder)
	if err != nil {
		return nil, 0, err
	}
	guessed := members == nil
	if guessed {
		if members, err = ledger.Banks(b.name, input.Transactions); err != nil {
			return nil, 0, err
		}
		members = slices.DeleteFunc(members, func(name string) bool { return name == config.OutsideBank })
	}
	members = append(slices.Clone(members), b.name)
	slices.Sort(members)
	members = slices.Compact(members)
	// All that can count is read, so that it can be said how much of it does.
	all := propagate.Rules(t.PropagateManifest)
	all.OwnFunds, all.Outside = true, true
	l, err = input.Read(all, b.name, members)
	if err != nil {
		return nil, tell(u, err), nil
	}
	if !t.fromFile {
		t.Periods = uint32(l.Periods())
	}
	f := factsOf(l)
	f.addMargin(t)
	f.say(u, b.folder, t)
	if !guessed {
		if err := analysis.CheckMembers(l, members); err != nil {
			u.Warn("%v", err)
		}
	}
	if guessed && len(f.peers) > 0 {
		u.Say("This is as if all other banks in the data (%d) took part. Say with --with which do.", len(f.peers))
	}
	if t.fromFile && f.periods > int(t.Periods) { // the later ones may have only what the session does not count
		if l, err = input.Read(propagate.Rules(t.PropagateManifest), b.name, members); err != nil {
			return nil, 0, err
		}
		f.periods = l.Periods()
	}
	refusals := f.refusals(t)
	for _, refusal := range refusals {
		u.Note("%s: %s", b.name, refusal)
	}
	return l, len(refusals), nil
}

// tell says what is wrong with files that cannot be read, and returns the number of problems.
func tell(u *ui.UI, err error) int {
	problems, ok := errors.AsType[*ledger.Problems](err)
	if !ok {
		u.Note("%v", err)
		return 1
	}
	for _, err := range problems.First {
		u.Note("%v", err)
	}
	if more := problems.Count - len(problems.First); more > 0 {
		u.Note("and %d more in this file", more)
	}
	return problems.Count
}

// refusals are the reasons for which a party with these data would not begin the session, or end
// it.
func (f *facts) refusals(t terms) (reasons []string) {
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	if f.periods > int(t.Periods) {
		add("the last period is %d, and the session has the periods 0 to %d: leave out the later ones, or agree on more",
			f.periods-1, t.Periods-1)
	}
	if limit := int(t.MaxAccounts); limit > 0 && f.accounts > limit {
		add("accounts are %d, and max_accounts of the session is %d: agree on more", f.accounts, limit)
	}
	for _, peer := range f.peers {
		if peer.edges > int(t.MaxEdges) {
			add("there are %d transactions with %s, and max_edges of the session is %d: agree on more", peer.edges, human.Printable(peer.name), t.MaxEdges)
		}
	}
	if limit := int(t.MaxSingleSource); t.LimitDisclosure && t.MinSources < 2 && f.payers[1] > limit {
		add("%d accounts have a single payer at other banks, and disclosure.max_single_source of the session is %d: agree on more, or on min_sources", f.payers[1], limit)
	}
	packing := fixed.Packing{ScoreBits: int(t.ScoreBits), WeightBits: int(t.WeightBits), Steps: len(t.Delta) * int(t.Periods)}
	if _, err := packing.PerCiphertext(config.DefaultKeyBits); err != nil {
		add("%v", err)
	}
	return reasons
}
