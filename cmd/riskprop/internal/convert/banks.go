package convert

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// directory looks up members by the bank codes listed in a mapping.
type directory struct {
	exact     map[string]string
	folded    map[string]string          // maps a normalized code to its member, or to "" if ambiguous
	offices   map[string]string          // maps a listed BIC to its member
	countries map[string]map[string]bool // countries in each member's BICs and IBAN prefixes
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

// isMember reports whether the directory has a code for the named bank.
func (d directory) isMember(name string) bool { return d.countries[name] != nil }

// byText returns the member identified by a bank column's text, or "". A listed head-office BIC
// also matches its branches. A branch BIC matches only itself, because independent banks may share
// the first 8 characters.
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

// byIBAN returns the member that owns the IBAN bank code c, or "".
func (d directory) byIBAN(c cell.BankCode) string {
	for length := len(c.Code); length > 1; length-- {
		if name := d.folded[c.Country+c.Code[:length]]; name != "" {
			return name
		}
	}
	name := d.folded[c.Code]
	if in := d.countries[name]; len(in) > 0 && !in[c.Country] { // the code matches, but the country does not
		return ""
	}
	return name
}

// maxBanks limits the number of distinct values in the bank columns.
const maxBanks = 200_000

// bankTable assigns an index to each bank in the input.
type bankTable struct {
	mapping      *config.Map
	directory    directory
	own          string // bank that exported the tables; empty if they cover several banks
	numSynthetic int    // number of banks invented for tables that name no banks

	names    []string                 // bank names as written to the output
	byName   map[string]uint32        // bank index by name
	byText   map[string]uint32        // bank index by the text in a bank column
	byCode   map[cell.BankCode]uint32 // bank index by IBAN bank code
	standIn  map[uint32]bool          // set of placeholder banks, for accounts with an unknown bank code
	inferred []string                 // IBAN bank codes that learnCodes attributed to the exporting bank
}

func newBankTable(m *config.Map, own string) *bankTable {
	return &bankTable{
		mapping: m, directory: newDirectory(m, own), own: own,
		byName: make(map[string]uint32), byText: make(map[string]uint32),
		byCode: make(map[cell.BankCode]uint32), standIn: make(map[uint32]bool),
	}
}

// addSynthetic creates count synthetic banks, for tables that name no banks.
func (b *bankTable) addSynthetic(count int) {
	b.numSynthetic = count
	for i := range count {
		b.index(SyntheticBank(i))
	}
}

// SyntheticBank returns the name of the i'th bank that is made up for tables that name no banks.
func SyntheticBank(i int) string { return fmt.Sprintf("bank-%d", i+1) }

// syntheticBank picks an account's synthetic bank by hashing its id.
func (b *bankTable) syntheticBank(id string) uint32 {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(id)) // never fails
	return hash.Sum32() % uint32(b.numSynthetic)
}

// respelled returns the key that account a would have if its id were spelled as id.
func (b *bankTable) respelled(a account, id string) key {
	if int(a.bank) < b.numSynthetic {
		return key{b.syntheticBank(id), id}
	}
	return key{a.bank, id}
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

// stripped returns text without leading zeros if the mapping sets StripZeros, and unchanged
// otherwise.
func (b *bankTable) stripped(text string) string {
	if !b.mapping.StripZeros || text == "" {
		return text
	}
	return strings.TrimLeft(text[:len(text)-1], "0") + text[len(text)-1:]
}

// addText resolves a new bank column value to a bank index and caches the result.
func (b *bankTable) addText(text string) uint32 {
	b.byText[text] = b.index(b.nameOf(text))
	return b.byText[text]
}

// nameOf returns the name of the bank that text, the value of a bank column, identifies.
func (b *bankTable) nameOf(text string) string {
	name := b.stripped(text)
	return cmp.Or(b.directory.byText(name), name)
}

// addCode resolves a new bank code to the index of a member or a placeholder bank, and caches the
// result.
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

// learnCodes maps each IBAN bank code to the banks that use it in the input, keeping at most two.
// If it finds no code for the exporting bank, it infers that bank's codes by assuming that every
// payment involves one of the bank's customers.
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

// otherNames returns the quoted names of all banks except the exporting bank.
func (b *bankTable) otherNames() string {
	return ledger.QuoteAll(slices.DeleteFunc(slices.Clone(b.names), func(name string) bool { return name == b.own }))
}

// largest returns the banks with the most accounts, at most count of them. It ignores placeholder
// banks. For a single bank's export, it returns only that bank.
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
