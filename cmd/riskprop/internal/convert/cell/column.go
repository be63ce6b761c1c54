package cell

import (
	"regexp"
	"strings"
	"sync"

	"riskprop/party/ledger/tabular"
)

// Topic is what a column is about, according to its name.
type Topic uint8

// The topics of a column in a table of payments.
const (
	Anything    Topic = iota
	Status            // the status of the payment
	MaybeStatus       // a name such as State or Info, or a flag for success
	Check             // a check of the payment, such as screening
	Thing             // something like a card or an invoice, whose status may be the payment's
	Other             // a person, an account or a procedure
)

// Column interprets the values of a column in a table of payments.
type Column struct {
	Topic      Topic
	IsCurrency bool    // the name says that the values are currencies
	Flag       Meaning // what the name says about a row in which the column is set, if anything

	isProse    bool // the name, Info, may also mean a description
	hasReasons bool // the column is a flag whose values are reasons
}

var (
	// subjectPrefix matches a name up to its last word for a payment, so that "customer payment
	// status" is about the payment, but "payment review status" is not.
	subjectPrefix = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^.*(` + paymentWords + `)`) })

	namesOther      = Matcher(otherWords)
	namesThing      = Matcher(thingWords)
	namesCheck      = Matcher(checkWords)
	namesStatus     = Matcher(`statu[st]|stat$|^(` + replyWords + `)$|(result|` + replyWords + `)(code|cd)$`)
	abbreviates     = Matcher(`(?i)(^|[^aeiour])sts`) // needs the name's separators, or "costs" would match
	namesState      = Matcher(`^(` + stateWords + `|` + replyWords + `)(code|cd)?$`)
	namesOnlyStatus = Matcher(`^(\w*(stmt|rpt|ntfctn)ntry)?(` + paymentWords + `|` + stateWords + `|` + replyWords +
		`|statu[st]|sts|stat|info|current|processing|name|value|de[lr]?|du|` + detailWords + `)+$`)
	namesEarlier  = Matcher(earlierWords)
	namesCurrency = Matcher(`(` + currencyWords + `)(code|cd|iso|id|no|num|number|numeric|name)*$`)
	namesReason   = Matcher(reasonWords)
	namesReturn   = Matcher(`^(` + reasonWords + `|` + flagWords + `|code)*(` + returnWords + `)` +
		`(` + reasonWords + `|code|cd)*$`)
	namesCode = Matcher(reasonWords + `|code|cd$`)
)

// namesFlag holds, for each meaning, the test for the names of its flags.
var namesFlag = sync.OnceValue(func() (tests [Doubtful + 1]func(string) bool) {
	for m := Booked; m <= Doubtful; m++ {
		extras := flagWords
		if m.IsAdverse() {
			extras += "|" + reasonWords + "|" + detailWords
		}
		tests[m] = Matcher(`^(` + extras + `)*(` + wordsFor(m) + `)s?(` + extras + `)*$`)
	}
	return tests
})

// ColumnNamed returns the interpretation of a column with the given name.
func ColumnNamed(name string) Column {
	folded := tabular.Fold(name)
	c := Column{IsCurrency: namesCurrency(folded), hasReasons: namesReason(folded)}
	for m := Booked; m <= Doubtful; m++ {
		if namesFlag()[m](folded) {
			c.Flag = m
		}
	}
	rest := subjectPrefix().ReplaceAllString(folded, "")
	switch {
	case c.Flag.IsAdverse():
	case namesReturn(folded) && namesCode(folded):
		c.Flag = Doubtful
	case c.Flag.IsBooked():
		c.Topic = MaybeStatus
	case namesOther(rest), namesEarlier(folded):
		c.Topic = Other
	case namesCheck(rest):
		c.Topic = Check
	case namesThing(rest):
		c.Topic = Thing
	case namesStatus(folded), abbreviates(name), namesState(rest) && rest != folded:
		c.Topic = Status
	case namesState(folded), folded == "info":
		c.Topic = MaybeStatus
		c.isProse = folded == "info"
	}
	return c
}

// NamesOnlyStatus reports whether a column name suggests a status, and names nothing else, unless
// it is the payment.
func NamesOnlyStatus(name string) bool {
	c := ColumnNamed(name)
	return c.IsNamed() && namesOnlyStatus(tabular.Fold(name)) && c.Flag == Unknown
}

// NamesPayment reports whether a column name has a word for a payment.
func NamesPayment(name string) bool { return subjectPrefix().MatchString(tabular.Fold(name)) }

// IsNamed reports whether the column's name suggests a status or a flag of the payment.
func (c Column) IsNamed() bool {
	return c.Topic == Status || c.Topic == MaybeStatus || c.Flag != Unknown
}

// Meaning returns what the value text says about its payment.
func (c Column) Meaning(text string) Meaning {
	if c.Topic == Other {
		return Unknown
	}
	m := MeaningOf(text)
	if m == Unknown && c.IsNamed() && !c.isProse {
		if word, _, _ := strings.Cut(text, " "); MeaningOf(word).IsAdverse() { // as in "Declined by issuer"
			m = Doubtful
		}
	}
	switch {
	case c.Topic == Check && m == Refused:
		return Doubtful
	case c.Topic == Check, c.Topic == Thing && !m.IsBooked():
		return Unknown
	case text == tabular.Faulty && c.IsNamed():
		return Doubtful
	case c.Flag == Unknown:
		return m
	}
	set, isFlag := ParseFlag(text)
	switch {
	case c.Flag.IsBooked() && !isFlag:
		return m
	case c.Flag.IsBooked() && set:
		return Booked
	case c.Flag.IsBooked():
		return c.Flag.negated()
	case m.IsBooked(), IsUnset(text):
		return Booked
	case isFlag, c.hasReasons:
		return c.Flag
	}
	return Doubtful // such as a code or a date, which booked payments may have too
}

// IsUnset reports whether text is empty, or says no or none.
func IsUnset(text string) bool {
	set, isFlag := ParseFlag(text)
	return (isFlag && !set) || strings.Trim(text, "0.,") == "" || tabular.IsPlaceholder(text) ||
		strings.HasPrefix(strings.ToLower(text), "no err")
}

// NamesCurrency reports whether the value text denotes a currency. Names and ISO numbers do so only
// under a currency's name.
func (c Column) NamesCurrency(text string) bool {
	_, isFlag := ParseFlag(text)
	return IsCurrency(text) || (c.IsCurrency && isCurrencyName(text) && !isFlag && !IsUnset(text))
}

var isCurrencyName = Matcher(`^(\d{2,3}|\pL[\pL .]{2,})$`)
