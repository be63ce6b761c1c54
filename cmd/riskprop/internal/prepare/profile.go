package prepare

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/tables"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Limits of the sample from which a mapping is suggested.
const (
	sampleRows  = 10_000
	sampleCells = 200_000
)

// profile is what the name and the first values of a column show.
type profile struct {
	name   string         // as a mapping refers to it
	folded string         // the header's name
	values map[string]int // without empty ones and placeholders
	filled int
	typed  bool // the cells are numbers or dates, not text
	taken  bool // it has a role
}

// sample is the beginning of a table.
type sample struct {
	columns    []*profile
	header     []string
	headerless bool
	rows       int
	partial    bool // the table has more rows
}

func readSample(path string) (*sample, error) {
	s := new(sample)
	t, err := tables.Open(path, tables.Options{Options: tabular.Options{Headerless: func(row []string) bool {
		return tabular.LooksLikeData(row) && !slices.ContainsFunc(row, func(cell string) bool {
			return amountRole.best.MatchString(tabular.Fold(cell))
		})
	}}})
	if err != nil {
		return nil, err
	}
	s.header, s.headerless = t.Header, t.Header[0] == "column 1"
	names := make(map[string]int)
	for _, name := range t.Header {
		names[strings.ToLower(name)]++
	}
	for i, name := range t.Header {
		c := &profile{name: name, folded: tabular.Fold(name), values: make(map[string]int)}
		if names[strings.ToLower(name)] > 1 || !isMappable(name) {
			c.name = fmt.Sprintf("column %d", i+1)
		}
		s.columns = append(s.columns, c)
	}
	t.Use()
	t.Keys()
	var first error
	for err := t.Next(); err != io.EOF && !s.partial; err = t.Next() {
		if first = cmp.Or(first, err); err == nil {
			s.add(t.Reader)
		}
	}
	if s.rows == 0 {
		return nil, errors.Join(cmp.Or(first,
			fmt.Errorf("%s: the table has no rows: export some to get a mapping", path)), t.Close())
	}
	return s, t.Close()
}

func (s *sample) add(r *tabular.Reader) {
	for i, text := range r.Row {
		if c := s.columns[i]; text != "" && len(text) <= ledger.MaxID && !tabular.IsPlaceholder(text) {
			c.values[strings.Clone(text)]++
			c.filled, c.typed = c.filled+1, r.Kind(i) != tabular.Text
		}
	}
	s.rows++
	s.partial = s.rows >= min(sampleRows, sampleCells/len(s.columns))
}

// mostly reports whether at least four in five values pass a test.
func (c *profile) mostly(test func(string) bool) bool {
	failed := 0
	for text, count := range c.values {
		if !test(text) {
			if failed += count; 5*failed > c.filled {
				return false
			}
		}
	}
	return c.filled > 0
}

// some returns the most frequent values that pass a test and that a mapping can hold.
func (c *profile) some(test func(string) bool) []string {
	if c == nil {
		return nil
	}
	return mostFrequent(c.values, test)
}

func mostFrequent(counts map[string]int, test func(string) bool) []string {
	list := slices.DeleteFunc(slices.Collect(maps.Keys(counts)),
		func(text string) bool { return !isMappable(text) || !test(text) })
	slices.SortFunc(list, func(a, b string) int { return cmp.Or(counts[b]-counts[a], strings.Compare(a, b)) })
	return list[:min(len(list), 20)]
}

// role describes the column for a key of the mapping. Patterns match folded names, in English,
// German, Dutch and French.
type role struct {
	name, best, not *regexp.Regexp
	values          func(string) bool // typical ones
	strict          bool              // a column with other values is ruled out
}

func newRole(name, best, not string, values func(string) bool, strict bool) role {
	compile := func(pattern string) *regexp.Regexp { return regexp.MustCompile(cmp.Or(pattern, `\b\B`)) } // or never
	return role{compile(name), compile(best), compile(not), values, strict}
}

const (
	payerWords = `payer|debtor|dbtr|sender|^from|from$|source|^src|orig|remitter|ordering|debitacc|auftraggeber|zahler|` +
		`zahlungspflicht|^von|betaler|opdrachtgever|afzender|^van|payeur|debiteur|emetteur|donneur`
	payeeWords = `payee|creditor|cdtr|receiver|recipient|bene|^to($|acc|iban|bank|bic|id)|dest|^dst|target|creditacc|empfa|` +
		`begue?nstig|^an$|ontvanger|^naar|crediteur|creancier`
	otherWords   = `counter|contra|other|partner|gegen|beteiligt|tegen|contrepartie`
	accountWords = `iban|account|acct|konto|rekening|compte`
	bankWords    = `bic|swift|blz|bank(id|code|leitzahl)?$|^bank(orig|dest|source|de[rs]|van|von)|banque|agent|agt|sortcode`
	notAnID      = `balance|saldo|solde|amount|betrag|currency|country|location|adres|address|daysin|type|bezeichnung|` +
		`name$|^name[^od]|^naam|^nom`
)

var (
	payerRole        = newRole(payerWords, accountWords, notAnID+"|"+bankWords+"|begue?nstig|empfa", isIBAN, false)
	payeeRole        = newRole(payeeWords, accountWords, notAnID+"|"+bankWords+"|zahlungspflicht|auftraggeber", isIBAN, false)
	counterpartyRole = newRole(otherWords, accountWords, notAnID+"|"+bankWords, isIBAN, false)
	holderRole       = newRole(accountWords+"|^id$", `auftrag|own|eigen`, notAnID+"|"+bankWords+"|"+otherWords, isIBAN, false)

	amountRole = newRole(`amount|amt|betrag|umsatz|bedrag|montant|^value$|^sum`, `^(amount|betrag|bedrag|montant)(eur)?$`,
		`orig|ursprung|oorspr|fee|balance`, isNumber, true)
	debitRole  = newRole(`deb[ie]t|soll|belastung|^af$|(paid|money)out|withdraw|ausgang`, "", accountWords, isNumber, true)
	creditRole = newRole(`credit|haben|gutschrift|^bij$|(paid|money)in|deposit|eingang`, "",
		accountWords+"|creditor", isNumber, true)
	directionRole = newRole(`afbij|sollhaben|deb[ie]tcredit|creditdeb[ie]t|cdtdbt|direction|^(sens|dc|cd|sh|drcr)$`,
		"", "", isDirection, false)
	currencyRole = newRole(`currency|ccy|wae?hrung|munt|valuta$|devise`, "", `orig|oorspr`, isCurrency, true)
	timeRole     = newRole(`dat|dt(tm)?$|time|tag$|^day|booked|valuta`, `book|buchung|boek|compta|post|^dat(e|um)$`, `birth`,
		isDate, true)
	clockRole = newRole(`time|zeit|tijd|heure`, "", "",
		func(text string) bool { return isTimeOfDay(text) && strings.Contains(text, ":") && !isDate(text) }, true)
	stepRole = newRole(`^(step|time|timestamp|day|period)$`, "", "", isNumber, true)
	kindRole = newRole(`kind|type|categor|kategorie|buchungstext|art$|soort|nature|^code$|format$`,
		`^(kind|type)$|trans|payment|buchung|soort`, accountWords, nil, false)
	reversalRole = newRole(`revers|rvsl|storno|extourne`, "", "", nil, false)
	labelRole    = newRole(`^is(sar|fraud|.*laundering)`, `laundering`, "", nil, false)
	scoreRole    = newRole(`score|risk|risiko|risico|risque`, "", "", isScore, true)
	businessRole = newRole(`business|industry|branche|sector|secteur|segment`, "", "", nil, false)
)

// bankRole is the role of the bank of one side.
func bankRole(side string) role {
	return newRole(fmt.Sprintf(`(%s).*(%s)|(bic|swift|blz|^bank|banque).*(%[1]s)`, side, bankWords), `bic`,
		notAnID+"|"+accountWords, isBIC, false)
}

func isIBAN(text string) bool { return bankCodeOf(ledger.NormalizeID(text)) != bankCode{} }

func isBIC(text string) bool {
	code := strings.ToUpper(text)
	return bicForm.MatchString(code) && bankCodeLength[code[4:6]] > 0
}

func isNumber(text string) bool {
	_, err := tabular.ParseNumber(text, 0)
	return err == nil || errors.Is(err, tabular.ErrAmbiguous)
}

func isScore(text string) bool {
	x, err := tabular.ParseScore(text)
	return err == nil && x >= 0 && x <= 1
}

func isCurrency(text string) bool {
	n, err := tabular.ParseNumber("1 "+text, 0)
	return err == nil && n.Currency == text
}

func isDirection(text string) bool {
	_, known := directions[strings.ToUpper(text)]
	return known
}

func anyText(string) bool { return true }

var isDate = regexp.MustCompile(`^(\d{1,4}[-./]\d\d?[-./]\d{1,4}\b|\d{4}-\d\d-\d\dT|(19|20)\d\d[01]\d[0-3]\d$|` +
	`\d\d?[-. ]*\pL{3,9}[-. ]*\d\d(\d\d)?\b|\pL{3,9} \d\d?, \d{4})`).MatchString

// choice is the column for a role, or none.
type choice struct {
	*profile
	doubt string
}

// byName returns the free column whose name and values fit a role best.
func (s *sample) byName(r role) (best choice) {
	rating := 0
	for _, c := range s.columns {
		if c.taken || !r.name.MatchString(c.folded) || r.not.MatchString(c.folded) {
			continue
		}
		points := 1
		if r.values != nil && c.mostly(r.values) {
			points += 2
		} else if r.strict && c.filled > 0 {
			continue
		}
		if r.best.MatchString(c.folded) {
			points++
		}
		if points > rating {
			best, rating = choice{profile: c}, points
		} else if points == rating {
			best.doubt = "or " + ledger.Quote(c.name)
		}
	}
	return best
}

// byValues returns the first free column with typical values.
func (s *sample) byValues(test func(string) bool) choice {
	for _, c := range s.columns {
		if !c.taken && c.mostly(test) {
			return choice{c, "chosen by its values alone"}
		}
	}
	return choice{}
}

// find returns the column for a role by its name, or else by its values.
func (s *sample) find(r role) choice { return cmp.Or(s.byName(r), s.byValues(r.values)) }

// take reserves the column, so that it gets no other role.
func (c choice) take() choice {
	if c.profile != nil {
		c.taken = true
	}
	return c
}
