package sniff

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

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
		`orig|ursprung|oorspr|fee|balance|saldo|solde`, isNumber, true)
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
			return choice{c, byValuesAlone}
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
