package tabular

import (
	"slices"
	"strings"
)

// IsPlaceholder reports whether cell represents a missing identifier, such as N/A, NOTPROVIDED,
// NULL, \N, unknown or a dash. The empty string is not a placeholder, nor is anything with a digit.
func IsPlaceholder(cell string) bool {
	if cell == "" || len(cell) > 24 || isDigit(cell[len(cell)-1]) || strings.ContainsAny(cell, digits) {
		return false
	}
	if cell == `\N` || strings.Trim(cell, "-–—?.*/_ ") == "" {
		return true
	}
	switch Fold(cell) {
	case "na", "nan", "null", "nil", "none", "notprovided", "notavailable", "notapplicable", "notspecified", "notknown",
		"notgiven", "notset", "notavail", "unavailable", "unspecified", "undefined", "unknown",
		"missing", "empty", "blank",
		"nonref", "noref", "noiban", "noaccount", "unbekannt", "keineangabe", "nichtangegeben", "nichtvorhanden",
		"onbekend", "nvt", "inconnu", "nonrenseigne", "nonfourni", "desconocido", "sconosciuto", "desconhecido":
		return true
	case "nv", "nb", "nd", "nc", "ka": // abbreviations: #NV, n/d, k.A.
		return strings.ContainsAny(cell, "#/.")
	}
	return false
}

// Label is the classification of an account's free-text label.
type Label uint8

// Results of [ClassifyLabel].
const (
	Unknown   Label = iota // unrecognized text, which may name a type of laundering; warn before using it
	Negative               // empty, 0, no, FALSCH, cleared, false positive, a placeholder, ...
	Positive               // 1, yes, WAHR, launderer, mule, a laundering role from riskprop gen, ...
	Undecided              // no decision yet, such as "pending" or "under review"
)

// Word lists for classifying labels. Entries are normalized as by Fold, and hyphens join the words
// of a phrase.
var (
	// Entries in negatives, positives and undecided must match the whole label.
	negatives = phrases(`f n ok good normal regular genuine fp tn neg off nein nee nej nei ne nem ei nie nao hayır
		нет ложь onwaar fałsz falskt usann epatosi nepravda hamis yanlıs 否 いいえ low-risk sauber schoon clean clear`)
	positives = phrases(`t y j x true yes ja oui si sim tak ano igen kylla evet да wahr waar vrai vero verdadero
		verdadeiro prawda pravda sant sann sand tosi igaz dogru истина 是 はい positive true-positive tp confirmed
		launderer laundering money-laundering money-launderer mule money-mule fraud illicit suspicious sar str
		reported sar-filed str-filed`)
	undecided = phrases(`open new closed review tbd todo maybe offen geschlossen gesloten`)
	// negations lists words that make a label Negative if they stand alone or precede a word from
	// the suspicion list, as in "no fraud".
	negations = phrases(`no not non never nothing kein keine nicht geen niet pas aucun sans sin nao
		false falsch faux falso falsk vals`)
	suspicion = phrases(`launderer laundering ml aml mule fraud fraudulent suspicious suspicion suspect suspected
		sar str illicit confirmed hit match action issue issues finding findings concern concerns risk case evidence
		found relevant guilty flagged alert alarm positive positives positiv positif positivo positief verdacht
		verdachtig geldwasche geldwascher treffer befund auffallig bestatigt witwassen witwasser fraude blanchiment
		soupcon sospechoso sospetto suspeito blanqueo riciclaggio`)
	// clearing lists phrases that make a label Negative wherever they occur in it, unless the label
	// also contains a negation or a phrase from the waiting list. Negations do not affect "sans
	// suite".
	clearing = phrases(`cleared falsepositive legit legitimate licit innocent benign dismissed exonerated unfounded
		unsuspicious whitelisted negative negativ negatief negatif negativo nfa fehlalarm unauffallig unverdachtig
		entlastet unbedenklich onverdacht vrijgegeven legitim legitiem legitime legitimo descartado sans-suite`)
	// verdicts lists phrases that, in a Negative label, show that the account was investigated.
	verdicts = phrases(`cleared falsepositive false-positive fp dismissed exonerated unfounded nfa no-further-action
		no-action no-finding no-findings no-issue false-alarm false-alert not-suspicious fehlalarm entlastet
		falsch-positiv vrijgegeven vals-positief faux-positif sans-suite descartado falso-positivo`)
	// filings lists labels that mean a report was filed, and dismissals lists labels that mean no
	// report was needed. An entry must match the whole label, ignoring the words in the closings
	// list.
	filings = phrases(`reported sar str sar-filed str-filed sar-submitted str-submitted filed-sar filed-str
		reported-to-fiu gemeldet verdachtsmeldung verdachtsmeldung-abgegeben gemeld gemeld-aan-fiu
		declaration-de-soupcon`)
	dismissals = phrases(`no-sar no-str no-sar-filed no-str-filed no-sar-required no-str-required no-suspicion
		kein-verdacht keine-meldung niet-verdacht geen-melding`)
	closings = phrases(`closed resolved case alert geschlossen abgeschlossen gesloten afgesloten clos`)

	waiting = phrases(`pending undecided unclear unconfirmed inconclusive unlabelled unlabeled under-review in-review
		in-progress under-investigation investigating not-reviewed not-checked not-sure unklar in-prufung
		in-onderzoek en-cours pendiente`)
)

func phrases(list string) []string {
	var folded []string
	for phrase := range strings.FieldsSeq(list) {
		folded = append(folded, strings.Join(words(phrase), " "))
	}
	return folded
}

// ClassifyLabel classifies a label or yes/no flag, ignoring case. It understands the common
// European languages.
func ClassifyLabel(cell string) Label {
	if n, err := ParseNumber(cell, 0); cell == "" || (err == nil && n.IsZero()) || IsPlaceholder(cell) {
		return Negative
	} else if err == nil {
		if n.String() == "1" {
			return Positive
		}
		return Unknown
	}
	list := words(cell)
	text := strings.Join(list, " ")
	switch {
	case slices.Contains(negations, text), slices.Contains(negatives, text):
		return Negative
	case slices.Contains(positives, text):
		return Positive
	}
	padded := " " + text + " "
	has := func(phrase string) bool { return strings.Contains(padded, " "+phrase+" ") }
	negation := slices.IndexFunc(list, func(word string) bool { return slices.Contains(negations, word) })
	switch {
	case slices.Contains(undecided, text), slices.ContainsFunc(waiting, has):
		return Undecided
	case negation >= 0 && negates(list[negation+1:]),
		slices.ContainsFunc(clearing, has) && (negation < 0 || has("sans suite")):
		return Negative
	case strings.HasSuffix(text, " layer"), strings.HasSuffix(text, " placement"):
		return Positive
	}
	return Unknown
}

// Clears reports whether label is the verdict of an investigation that found nothing, such as
// "cleared", "false positive" or "no further action". It returns false for 0, "no" and "normal".
func Clears(label string) bool {
	padded := " " + strings.Join(words(label), " ") + " "
	has := func(phrase string) bool { return strings.Contains(padded, " "+phrase+" ") }
	return closesAs(label, dismissals) || (slices.ContainsFunc(verdicts, has) && ClassifyLabel(label) == Negative)
}

// Reports reports whether label states that a report was filed, as in "Closed - SAR Filed". It
// returns false for "SAR pending" and "true positive".
func Reports(label string) bool { return closesAs(label, filings) && !strings.Contains(label, "?") }

func closesAs(label string, outcomes []string) bool {
	rest := slices.DeleteFunc(words(label), func(word string) bool { return slices.Contains(closings, word) })
	folded := strings.Join(rest, "")
	return slices.ContainsFunc(outcomes, func(phrase string) bool { return Fold(phrase) == folded })
}

// negates reports whether the words after a negation, given in rest, name a suspicion. It is true
// for the label "not a mule", and false for "non-resident mule" and "false invoicing".
func negates(rest []string) bool {
	for _, word := range rest {
		if !slices.Contains([]string{"a", "an", "de", "es", "money", "further"}, word) {
			return slices.Contains(suspicion, word)
		}
	}
	return false
}
