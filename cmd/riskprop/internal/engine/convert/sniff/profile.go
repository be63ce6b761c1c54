package sniff

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Limits of the sample from which a mapping is suggested.
const (
	sampleRows  = 10_000
	sampleCells = 200_000
)

// profile summarizes a column's name and sampled values.
type profile struct {
	name   string         // name to use in a mapping
	folded string         // header name, normalized by tabular.Fold
	values map[string]int // count of each value, excluding blanks, placeholders and overlong values
	cells  []string       // value in each row; "" if blank, a placeholder or overlong
	filled int
	typed  bool   // the cells are numbers or dates, not text
	taken  bool   // the column is reserved or already has a role
	key    string // mapping key that the draft assigned to the column

	garbledAt string // file and line of the first value that is not valid text
}

// sample holds the first rows of the files that share a layout.
type sample struct {
	paths     []string
	general   []string // glob for each path, from generalPatterns
	columns   []*profile
	header    []string
	delimiter rune
	encoding  string // as named by the user; empty for UTF-8
	form      string // delimiter and date separator; see formOf
	rows      int
	partial   bool  // the tables have more rows than the sample
	places    []Row // the file and line of each row
	readErr   error // error from the first unreadable row
}

var errGarbled = fmt.Errorf("%w, or name its encoding, as in riskprop prepare --suggest --encoding windows-1252",
	tabular.ErrEncoding)

// readSamples returns one sample per layout, so a table split across files yields a single sample.
// Files without a counterparty column are sampled separately if their names suggest different
// contents, such as cash and cards.
func readSamples(paths []string, encoding string) ([]*sample, error) {
	var samples []*sample
	general := generalPatterns(paths)
	for i, path := range paths {
		t, err := tables.Open(path, tables.Options{Options: tabular.Options{
			Encoding: encoding,
			IsHeader: func(row []string) bool {
				if tabular.LooksLikeData(row) {
					return false
				}
				hasMoney, hasHolder := moneyRole.count(row) > 0, holderRole.count(row) > 0
				isTransfers := hasMoney && partyRole.count(row) > 1
				isOneSided := len(paths) > 1 && hasMoney && hasHolder && timeRole.count(row) > 0
				isList := samples != nil && hasHolder && scoreRole.count(row) > 0
				return isTransfers || isOneSided || isList
			},
			Headerless: func(row []string) bool {
				return tabular.LooksLikeData(row) && !slices.ContainsFunc(row, func(name string) bool {
					return amountRole.best(tabular.Fold(name))
				})
			},
		}})
		if err != nil {
			return nil, err
		}
		if tabular.CheckText(t.Header...) != nil { // columns are chosen by name, so every name is used
			return nil, errors.Join(fmt.Errorf("%s:%d: %w", path, t.HeaderLine, errGarbled), t.Close())
		}
		t.Use()
		t.Keys()
		first := t.Next()
		form := ""
		if first == nil {
			form = formOf(t)
		}
		at := slices.IndexFunc(samples, func(s *sample) bool {
			formMatches := form == s.form || form == "" || s.form == ""
			return slices.Equal(s.header, t.Header) && formMatches && (s.isNamedLike(general[i]) || s.hasTwoSides())
		})
		if at < 0 {
			at = len(samples)
			samples = append(samples, newSample(t))
			samples[at].encoding = encoding
		}
		samples[at].paths = append(samples[at].paths, path)
		samples[at].general = append(samples[at].general, general[i])
		samples[at].form = cmp.Or(form, samples[at].form)
		samples[at].read(t, first)
		if err := t.Close(); err != nil {
			return nil, err
		}
	}
	for _, s := range samples {
		if s.rows == 0 && s.readErr != nil {
			return nil, s.readErr
		}
	}
	// Sort empty samples last.
	slices.SortStableFunc(samples, func(a, b *sample) int { return min(b.rows, 1) - min(a.rows, 1) })
	return samples, nil
}

func (s *sample) isNamedLike(pattern string) bool {
	return purposeOf(pattern) == purposeOf(s.general[0]) &&
		namesList(sourceName(pattern)) == namesList(sourceName(s.general[0]))
}

var dateSeparator = regexp.MustCompile(`^\d\d?[-./]`)

// formOf returns the delimiter of a text table, followed by the separator of the first date in the
// current row if that date starts with one or two digits. These distinguish layouts with the same
// header. It returns "" for other formats, and for a row without a date.
func formOf(t *tables.Table) string {
	at := slices.IndexFunc(t.Row, isDate)
	if at < 0 || t.Format != tables.CSV {
		return ""
	}
	return string(t.Delimiter) + strings.TrimLeft(dateSeparator.FindString(t.Row[at]), "0123456789")
}

func newSample(t *tables.Table) *sample {
	s := &sample{header: t.Header, delimiter: t.Delimiter}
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
	return s
}

// read adds rows from t until the sample is full. err is the result of the caller's first call to
// t.Next.
func (s *sample) read(t *tables.Table, err error) {
	for ; err != io.EOF && s.rows < min(sampleRows, sampleCells/len(s.columns)); err = t.Next() {
		s.readErr = cmp.Or(s.readErr, err)
		if err == nil {
			s.add(t)
		}
	}
	s.partial = s.partial || err != io.EOF
}

func (s *sample) add(r *tables.Table) {
	for i, text := range r.Row {
		c := s.columns[i]
		c.cells = append(c.cells, "")
		if c.garbledAt == "" && r.Format == tables.CSV && tabular.CheckText(text) != nil {
			c.garbledAt = fmt.Sprintf("%s:%d", r.Name, r.Line)
		}
		if text != "" && len(text) <= ledger.MaxID && !tabular.IsPlaceholder(text) {
			text = strings.Clone(text)
			c.cells[s.rows] = text
			c.values[text]++
			c.filled++
			c.typed = r.Kind(i) != tabular.Text
		}
	}
	s.places = append(s.places, Row{File: r.Name, Line: r.Line})
	s.rows++
}

// mostly reports whether c has values and at least 80% of them satisfy test.
func (c *profile) mostly(test func(string) bool) bool {
	failed := 0
	for text, count := range c.values {
		if !test(text) {
			failed += count
			if 5*failed > c.filled {
				return false
			}
		}
	}
	return c.filled > 0
}

// topValues returns up to 20 values that satisfy test and isMappable, most frequent first.
func (c *profile) topValues(test func(string) bool) []string {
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

// role describes how to recognize the column for a mapping key. Its patterns match English, German,
// Dutch and French header names, normalized by tabular.Fold.
type role struct {
	// A column's name must match the "name" pattern and must not match "not". Names that also match
	// "best" are preferred.
	name, best, not func(string) bool
	whole           func(string) bool // matches names that consist entirely of the role's keywords and filler words
	values          func(string) bool // matches values typical of the role
	strict          bool              // reject a non-empty column unless most of its values are typical of the role
}

func newRole(name, best, not string, values func(string) bool, strict bool) role {
	whole := cell.Matcher("^(" + name + "|" + best + "|" + fillers + ")+$")
	return role{cell.Matcher(name), cell.Matcher(best), cell.Matcher(not), whole, values, strict}
}

// fits reports whether a column name, normalized by tabular.Fold, suggests the role.
func (r role) fits(name string) bool { return r.name(name) && !r.not(name) }

// except returns a copy of r that also rejects the names for which test is true.
func (r role) except(test func(string) bool) role {
	not := r.not
	r.not = func(name string) bool { return test(name) || not(name) }
	return r
}

// count returns the number of names in header that suggest the role.
func (r role) count(header []string) (n int) {
	for _, name := range header {
		if r.fits(tabular.Fold(name)) {
			n++
		}
	}
	return n
}

const (
	// fillers matches words that do not change a column name's meaning.
	fillers = `id|no|nr|num(ber|mer|ero)?|code|of|de?|s|acc|bban|party|partij|customer(acc|id)\w*|` +
		`trans(action|actie|aktion)?|txn?|trx|payment|operation|mutatie|entry|execution|book(ed|ing)|eur|usd|gbp|chf`

	payerWords = `payer|debtor|dbtr|sender|^from|from$|source|^src|orig(in(ator|ating)?)?|remitter|ordering|` +
		`debitacc(ount|t)?|auftraggeber|zahler|zahlungspflicht(iger)?|^von|betaler|opdrachtgever|afzender|` +
		`^van|payeur|debiteur|emetteur|donneur(dordre)?`
	payeeWords = `payee|creditor|cdtr|receiver|recipient|bene(ficiary|ficiaire)?|` +
		`^to($|acc(ount|t)?|iban|bank|bic|id)|dest(ination)?|^dst|target|creditacc(ount|t)?|empfa(e?nger)?|` +
		`begue?nstig(ter|de)?|^an$|ontvanger|^naar|crediteur|creancier`
	otherWords   = `counter|contra|other|partner|gegen|beteiligt(er)?|tegen|contrepartie`
	accountWords = `iban|account|acct|konto|rekening|compte`
	bankWords    = `bic|swift|blz|bank(id|code|leitzahl)?$|^bank(orig|dest|source|de[rs]|van|von)|` +
		`^bank(from|to|src|dst|payer|payee|sender|receiver|recipient|debtor|creditor|beneficiary)(id|code)?$|` +
		`banque|agent|agt|sortcode|routing|bsb|ifsc`
	notAnID = `balance|saldo|solde|amount|betrag|currency|country|location|adres|address|daysin|type|svcr|servicer|` +
		`bezeichnung|name$|^name[^od]|^naam|^nom|(txn?|trx|trans(action)?|payment|operation)(id|no|nr|num|code)|` +
		`ctry|iso([23]|code)?$`
	amountWords = `amount|amt|betrag|umsatz|bedrag|montant|^value$|^sum(me)?`
	debitWords  = `deb[ie]t|soll|belastung|^af$|(paid|money|cash)out|withdraw(al)?|ausgang|auszahlung|opname|retrait`
	bookedWords = `book(ing|g)?|buchung|boek(ing)?|compta(ble)?|post(ing|ed(at|on)?)?|^dat(e|um)$`
)

var (
	payerRole = newRole(payerWords, accountWords, notAnID+"|"+bankWords+"|begue?nstig|empfa", cell.IsIBAN, false)
	payeeRole = newRole(payeeWords, accountWords,
		notAnID+"|"+bankWords+"|zahlungspflicht|auftraggeber", cell.IsIBAN, false)
	counterpartyRole = newRole(otherWords, accountWords, notAnID+"|"+bankWords, cell.IsIBAN, false)
	holderRole       = newRole(accountWords+"|^id$", `auftrag|own|eigen`,
		notAnID+"|"+bankWords+"|"+otherWords, cell.IsIBAN, false)
	// accountRole is holderRole without a bare "id", which may be a row number.
	accountRole = holderRole.except(func(name string) bool { return name == "id" })
	partyRole   = newRole(payerWords+"|"+payeeWords+"|"+otherWords+"|"+accountWords, "", notAnID, nil, false)

	amountRole = newRole(amountWords, `^(amount|betrag|bedrag|montant)(eur)?$`,
		`orig|ursprung|oorspr|fee|balance`, isNumber, true)
	moneyRole  = newRole(amountWords+"|"+debitWords, "", `fee|balance|`+accountWords, isNumber, true)
	debitRole  = newRole(debitWords, `amount|amt|betrag`, accountWords, isNumber, true)
	creditRole = newRole(
		`credit|haben|gutschrift|^bij$|(paid|money|cash)in|deposit|eingang|einzahlung|storting|versement`,
		`amount|amt|betrag`, accountWords+"|creditor", isNumber, true)
	directionRole = newRole(`afbij|sollhaben|deb[ie]tcredit|creditdeb[ie]t|cdtdbt|direction|^(sens|dc|cd|sh|drcr)$`,
		`(ind(icator)?|flag|kennzeichen)$`, "", isDirection, false)
	currencyRole = newRole(`currency|ccy|wae?hrung|munt(soort)?|valuta$|devise`, "", `orig|oorspr`,
		cell.IsCurrency, true)
	timeRole = newRole(
		`dat(e|um)?|dt(tm)?$|time(stamp)?|tag$|^day|booked(at|on)?|valuta|^value(date|dt)|unix|epoch`,
		bookedWords, `birth`, func(text string) bool { return isDate(text) || isUnix(text) }, true)
	clockRole = newRole(`time(ofday)?|(uhr)?zeit|tijd|heure`, bookedWords, "",
		func(text string) bool { return cell.IsTimeOfDay(text) && strings.Contains(text, ":") && !isDate(text) }, true)
	// Many ids look like numeric dates, so this role needs a clearer name than timeRole.
	numericTimeRole = newRole(`^dat(e|um)|(date|datum|dt|time(stamp)?|tag|day|ed(at|on)|^ts)(ms|utc|serial)?$`,
		bookedWords, `birth|mandat`,
		func(text string) bool { return isDate(text) || cell.NumericLayout(text) != "" }, true)
	stepRole = newRole(`^(step|time|timestamp|day|period)$`, "", "", isNumber, true)
	kindRole = newRole(`kind|type|categor(y|ie)?|kategorie|buchungstext|(umsatz)?art$|soort|nature|^code$|format$`,
		`^(kind|type)$|trans|payment|buchung|soort`, accountWords, nil, false)
	reversalRole = newRole(`revers(al|ed|e(fla?g|ind\w*)?$)|rvsl|storno|extourne`, "",
		`allow|eligib|possib|request|^can`, nil, false)
	undoneRole = newRole(`^(is|was|ist)?(manuallyadjustedor)?`+
		`(reversed|cancell?ed|void(ed)?|storniert|gestorneerd|annulee?)(flag|ind|yn)?$`, "", "", nil, false)
	labelRole    = newRole(`^is(sar|fraud|.*laundering)`, `laundering`, "", nil, false)
	scoreRole    = newRole(`score|risk|risiko|risico|risque`, "", "", isScore, true)
	listBankRole = newRole(bankWords+`|^bankname$`, "", "", nil, false)
	businessRole = newRole(`business|industry|branche|sector|secteur|segment`, "", "", nil, false)
)

// NamesSeveralParties reports whether a header seems to have columns for more than one party.
func NamesSeveralParties(header []string) bool { return partyRole.count(header) > 1 }

// bankRole returns the role that recognizes the bank column of a payer, payee or counterparty. side
// is the pattern for that party, such as payerWords.
func bankRole(side string) role {
	return newRole(fmt.Sprintf(`(%s).*(%s)|(bic|swift|blz|^bank|banque).*(%[1]s)`, side, bankWords), `bic`,
		notAnID+"|"+accountWords, cell.IsBIC, false)
}

func isNumber(text string) bool {
	_, err := tabular.ParseNumber(text, 0)
	return err == nil || errors.Is(err, tabular.ErrAmbiguous)
}

func isScore(text string) bool {
	x, err := tabular.ParseScore(text)
	return err == nil && x >= 0 && x <= 1
}

func isDirection(text string) bool {
	_, known := cell.ParseDirection(strings.ToUpper(text))
	return known
}

func anyText(string) bool { return true }

var isDate = cell.Matcher(`^(\d{1,4}[-./]\d\d?[-./]\d{1,4}\b|\d{4}-\d\d-\d\dT|(19|20)\d\d[01]\d[0-3]\d$|` +
	`\d\d?[-. ]*\pL{3,9}[-. ]*\d\d(\d\d)?\b|\pL{3,9} \d\d?, \d{4})`)

// hasNoRemark matches a date or time without other words than the month and the time zone.
var hasNoRemark = cell.Matcher(`^(\d*[-. ]*\pL{3,9}[-. ]*)?\d[-\d ./:,+T]*(Z|[AP]M|UTC|GMT|CES?T)?$`)

// IsMoment reports whether text is a date or a time, and nothing else.
func IsMoment(text string) bool {
	return hasNoRemark(text) && (isDate(text) || isUnix(text) || (cell.IsTimeOfDay(text) && strings.Contains(text, ":")))
}

func isUnix(text string) bool   { return cell.NumericLayout(text) == "unix" }
func isSerial(text string) bool { return cell.NumericLayout(text) == "serial" }

// choice is the column chosen for a role. Its profile is nil if none fits.
type choice struct {
	*profile
	warning string
}

// byName returns the unreserved column whose name and values best fit r.
func (s *sample) byName(r role) (best choice) {
	rating := 0
	for _, c := range s.columns {
		if c.taken || !r.fits(c.folded) {
			continue
		}
		points := 1
		if r.values != nil && c.mostly(r.values) {
			points += 2
		} else if r.strict && c.filled > 0 {
			continue
		}
		if r.best(c.folded) {
			points++
		}
		if points > rating {
			best, rating = choice{profile: c}, points
			if !r.whole(c.folded) {
				best.warning = "chosen by a part of its name"
			}
		} else if points == rating {
			best.warning = "or " + ledger.Quote(c.name)
		}
	}
	return best
}

// byValues returns the first unreserved column whose values mostly satisfy test.
func (s *sample) byValues(test func(string) bool) choice {
	for _, c := range s.columns {
		if !c.taken && c.mostly(test) {
			return choice{c, "chosen by its values alone"}
		}
	}
	return choice{}
}

// find chooses a column for r by name, falling back to its values.
func (s *sample) find(r role) choice { return cmp.Or(s.byName(r), s.byValues(r.values)) }

// take reserves the column, so that it gets no other role.
func (c choice) take() choice {
	if c.profile != nil {
		c.taken = true
	}
	return c
}
