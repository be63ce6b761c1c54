package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// directory finds members by the codes that a mapping lists for them.
type directory struct {
	exact     map[string]string
	folded    map[string]string          // empty if the code fits several members
	offices   map[string]string          // by listed BIC
	countries map[string]map[string]bool // of the BICs and IBAN prefixes of each member
}

func newDirectory(m *config.Map, own string) directory {
	d := directory{m.Banks, make(map[string]string), make(map[string]string), make(map[string]map[string]bool)}
	implied := make(map[string]string)
	put := func(names map[string]string, code, name string) {
		if other, there := names[code]; there && other != name {
			name = ""
		}
		names[code] = name
	}
	add := func(code, name string) {
		put(d.folded, code, name)
		put(implied, cell.FoldBankCode(name), name)
		if d.countries[name] == nil {
			d.countries[name] = make(map[string]bool)
		}
		if cell.IsIBANPrefix(code) {
			put(implied, code[2:], name)
			d.countries[name][code[:2]] = true
		} else if cell.HasBICForm(code) {
			put(d.offices, code, name)
			put(implied, code[4:6]+code[:4], name)
			d.countries[name][code[4:6]] = true
		}
	}
	for code, name := range config.SplitCodes(m.Banks) {
		add(cell.FoldBankCode(code), name)
		if m.StripZeros {
			put(implied, strings.TrimLeft(code, "0"), name)
		}
	}
	if cell.HasBICForm(own) {
		add(cell.FoldBankCode(own), own)
	}
	maps.Copy(implied, d.folded)
	d.folded = implied
	return d
}

// isMember reports whether the mapping lists a code for a bank.
func (d directory) isMember(name string) bool { return d.countries[name] != nil }

// byText returns the member that the text of a bank column stands for, or "". A head office stands
// for its branches, but a branch only for itself: independent banks may share the first 8
// characters.
func (d directory) byText(text string) string {
	for _, code := range []string{text, text + "XXX", strings.TrimSuffix(text, "XXX")} {
		if name := d.exact[code]; name != "" {
			return name
		}
	}
	code := cell.FoldBankCode(cell.AsWhole(text))
	if name, listed := d.folded[code]; listed || !cell.HasBICForm(code) {
		return name
	}
	return d.offices[code[:8]]
}

// byIBAN returns the member with a bank code, or "".
func (d directory) byIBAN(c cell.BankCode) string {
	for length := len(c.Code); length > 1; length-- {
		if name := d.folded[c.Country+c.Code[:length]]; name != "" {
			return name
		}
	}
	name := d.folded[c.Code]
	if in := d.countries[name]; len(in) > 0 && !in[c.Country] { // the same number in another country
		return ""
	}
	return name
}

// noPayer stands in for a payer that the tables do not name.
const noPayer = "(no payer)"

// maxBanks is the largest number of different values in the bank columns.
const maxBanks = 200_000

// name returns the index of a bank.
func (n *network) name(bank string) uint32 {
	i, there := n.named[bank]
	if !there {
		i = uint32(len(n.banks))
		n.banks, n.named[bank] = append(n.banks, bank), i
	}
	return i
}

// ownBank returns the index of the bank whose tables these are.
func (t *table) ownBank() uint32 {
	if bank, there := t.named[t.own]; there || t.givesUp() {
		return bank
	}
	return t.name(t.own)
}

// bankInColumn returns the bank that a column of the current row names.
func (t *table) bankInColumn(column int) uint32 {
	if bank, there := t.bankOf[t.text(column)]; there {
		return bank
	}
	text := strings.Clone(t.clean(column))
	if len(t.bankOf) >= maxBanks {
		t.fail(column, fmt.Sprintf("there are more than %d banks: is this the right column?", maxBanks))
	}
	if t.failed || t.givesUp() {
		return 0
	}
	name := text
	if t.described.StripZeros {
		name = strings.TrimLeft(text[:len(text)-1], "0") + text[len(text)-1:]
	}
	if member := t.directory.byText(name); member != "" {
		name = member
	}
	t.bankOf[text] = t.name(name)
	return t.bankOf[text]
}

// bankWithCode returns the member with a bank code, or else a stand-in that placeAccounts resolves.
func (t *table) bankWithCode(c cell.BankCode) uint32 {
	bank, there := t.coded[c]
	if there || t.givesUp() {
		return bank
	}
	c = cell.BankCode{Country: strings.Clone(c.Country), Code: strings.Clone(c.Code)}
	switch member := t.directory.byIBAN(c); {
	case c == cell.BankCode{}:
		bank = t.name(config.OutsideBank)
		t.standIn[bank] = true
	case member == "":
		bank = t.name(c.String())
		t.standIn[bank] = true
	default:
		bank = t.name(member)
	}
	t.coded[c] = bank
	return bank
}

// placeAccounts finds the banks of the accounts that are at a stand-in, from what the
// other rows say
// about the same account or bank code. Those that remain are outside the consortium.
func (n *network) placeAccounts() {
	if len(n.standIn) == 0 {
		return
	}
	learned := n.learnCodes()
	var members []uint32
	for i, name := range n.banks {
		if name == n.own || n.directory.isMember(name) {
			members = append(members, uint32(i))
		}
	}
	moved := make([]uint32, len(n.accounts))
	for i := 1; i < len(n.accounts); i++ {
		a := &n.accounts[i]
		moved[i] = uint32(i)
		if !n.standIn[a.bank] {
			continue
		}
		banks := learned[cell.BankCodeOf(a.id)]
		if len(banks) != 1 {
			banks = slices.DeleteFunc(slices.Clone(members), func(bank uint32) bool {
				return n.known.get(key{bank, a.id}) == 0
			})
		}
		if len(banks) != 1 {
			continue
		}
		a.bank = banks[0]
		if same := n.known.get(key{a.bank, a.id}); same != 0 {
			moved[i] = same
			n.merge(uint32(i), same)
		}
	}
	for i := range n.payments {
		p := &n.payments[i]
		where, there := n.reversalAt[p.booking]
		p.source, p.destination = moved[p.source], moved[p.destination]
		if there {
			n.reversalAt[p.booking] = where
		}
	}
}

// learnCodes returns up to two banks with which each bank code has appeared. If nothing tells the
// codes of the bank whose tables these are, it infers them: every payment has a customer
// on one side.
func (n *network) learnCodes() map[cell.BankCode][]uint32 {
	learned, ownKnown := make(map[cell.BankCode][]uint32), n.own == ""
	for _, a := range n.accounts[1:] {
		c := cell.BankCodeOf(a.id)
		if c == (cell.BankCode{}) || n.standIn[a.bank] {
			continue
		}
		ownKnown = ownKnown || n.banks[a.bank] == n.own
		if len(learned[c]) < 2 && !slices.Contains(learned[c], a.bank) {
			learned[c] = append(learned[c], a.bank)
		}
	}
	if ownKnown {
		return learned
	}
	for _, p := range n.payments {
		for _, side := range [][2]uint32{{p.source, p.destination}, {p.destination, p.source}} {
			a, other := n.accounts[side[0]], n.accounts[side[1]].bank
			c := cell.BankCodeOf(a.id)
			if c == (cell.BankCode{}) || !n.standIn[a.bank] || learned[c] != nil {
				continue
			}
			if side[1] == 0 || other == a.bank || !n.standIn[other] && n.banks[other] != n.own {
				learned[c] = []uint32{n.name(n.own)}
				n.inferred = append(n.inferred, c.String())
			}
		}
	}
	return learned
}

// checkBank notes an account whose IBAN belongs to another member than its row says.
func (t *table) checkBank(k key) {
	if c := cell.BankCodeOf(k.id); c != (cell.BankCode{}) {
		if member := t.directory.byIBAN(c); member != "" && member != t.banks[k.bank] && t.left.conflicts.add(t) {
			t.left.conflicts.first += fmt.Sprintf(" (%s, not %s)", ledger.Quote(t.banks[k.bank]), member)
		}
	}
}
