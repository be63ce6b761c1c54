package convert

import (
	"cmp"
	"fmt"
	"hash/fnv"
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

// maxBanks is the largest number of different values in the bank columns.
const maxBanks = 200_000

// bankTable numbers the banks that the tables name.
type bankTable struct {
	mapping   *config.Map
	directory directory
	own       string // the one bank whose tables these are; empty: they are those of several
	dealt     int    // if the tables name no banks: the number of banks that accounts are dealt out to

	names    []string                 // as they are written to the result
	byName   map[string]uint32        // the inverse of names
	byText   map[string]uint32        // by the text in a bank column
	byCode   map[cell.BankCode]uint32 // by the code in their IBANs
	standIn  map[uint32]bool          // made-up banks for the accounts with an unlisted code, or with none
	inferred []string                 // the unlisted codes that are taken for those of the own bank
}

func newBankTable(m *config.Map, own string) *bankTable {
	return &bankTable{
		mapping: m, directory: newDirectory(m, own), own: own,
		byName: make(map[string]uint32), byText: make(map[string]uint32),
		byCode: make(map[cell.BankCode]uint32), standIn: make(map[uint32]bool),
	}
}

// dealTo makes up banks for the accounts of tables that name none.
func (b *bankTable) dealTo(count int) {
	b.dealt = count
	for i := range count {
		b.index(fmt.Sprintf("bank-%d", i+1))
	}
}

// dealtBank returns the made-up bank of an account id.
func (b *bankTable) dealtBank(id string) uint32 {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(id)) // never fails
	return hash.Sum32() % uint32(b.dealt)
}

// index returns the index of a bank, and adds the bank if it is new.
func (b *bankTable) index(bank string) uint32 {
	i, there := b.byName[bank]
	if !there {
		i = uint32(len(b.names))
		b.names, b.byName[bank] = append(b.names, bank), i
	}
	return i
}

// stripped returns a code without its leading zeros, if the mapping asks for that.
func (b *bankTable) stripped(text string) string {
	if !b.mapping.StripZeros || text == "" {
		return text
	}
	return strings.TrimLeft(text[:len(text)-1], "0") + text[len(text)-1:]
}

// addText returns the bank that a new text in a bank column stands for, and remembers it.
func (b *bankTable) addText(text string) uint32 {
	name := b.stripped(text)
	if member := b.directory.byText(name); member != "" {
		name = member
	}
	b.byText[text] = b.index(name)
	return b.byText[text]
}

// addCode returns the member with a new bank code or else a stand-in, and remembers it.
func (b *bankTable) addCode(c cell.BankCode) (bank uint32) {
	c = cell.BankCode{Country: strings.Clone(c.Country), Code: strings.Clone(c.Code)}
	switch member := b.directory.byIBAN(c); {
	case c == cell.BankCode{}:
		bank = b.index(config.OutsideBank)
		b.standIn[bank] = true
	case member == "":
		bank = b.index(c.String())
		b.standIn[bank] = true
	default:
		bank = b.index(member)
	}
	b.byCode[c] = bank
	return bank
}

// learnCodes returns, for each bank code in an IBAN, up to two banks that rows have named beside
// it. If no row shows a code of the own bank, it infers those codes from the rule that every
// payment has one of that bank's customers on one side.
func (b *bankTable) learnCodes(accounts []account, payments []payment) map[cell.BankCode][]uint32 {
	learned, ownKnown := make(map[cell.BankCode][]uint32), b.own == ""
	for _, a := range accounts[1:] {
		c := cell.BankCodeOf(a.id)
		if c == (cell.BankCode{}) || b.standIn[a.bank] {
			continue
		}
		ownKnown = ownKnown || b.names[a.bank] == b.own
		if len(learned[c]) < 2 && !slices.Contains(learned[c], a.bank) {
			learned[c] = append(learned[c], a.bank)
		}
	}
	if ownKnown {
		return learned
	}
	for _, p := range payments {
		for _, side := range [][2]uint32{{p.source, p.destination}, {p.destination, p.source}} {
			a, other := accounts[side[0]], accounts[side[1]].bank
			c := cell.BankCodeOf(a.id)
			if c == (cell.BankCode{}) || !b.standIn[a.bank] || learned[c] != nil {
				continue
			}
			if side[1] == 0 || other == a.bank || (!b.standIn[other] && b.names[other] != b.own) {
				learned[c] = []uint32{b.index(b.own)}
				b.inferred = append(b.inferred, c.String())
			}
		}
	}
	return learned
}

// otherNames returns the names of the banks besides the own one.
func (b *bankTable) otherNames() string {
	return ledger.QuoteAll(slices.DeleteFunc(slices.Clone(b.names), func(name string) bool { return name == b.own }))
}

// largest returns up to count banks with the most accounts. If the tables are those of one bank, it
// returns only that bank.
func (b *bankTable) largest(count int, accounts *accountTable) []uint32 {
	if b.own != "" {
		return []uint32{b.index(b.own)}
	}
	sizes := make([]int, len(b.names))
	for _, a := range accounts.all {
		sizes[a.bank]++
	}
	var banks []uint32
	for i := range uint32(len(b.names)) {
		if !b.standIn[i] && (sizes[i] > 0 || len(b.byCode) == 0) {
			banks = append(banks, i)
		}
	}
	slices.SortFunc(banks, func(x, y uint32) int {
		return cmp.Or(sizes[y]-sizes[x], strings.Compare(b.names[x], b.names[y]))
	})
	return banks[:min(count, len(banks))]
}
