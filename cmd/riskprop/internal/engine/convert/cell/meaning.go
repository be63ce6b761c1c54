package cell

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"riskprop/party/ledger/tabular"
)

// Meaning is what a cell says about its payment.
type Meaning uint8

// The meanings of a cell. From Pending on, they say that the row should not count as a payment.
const (
	Unknown  Meaning = iota
	Booked           // the money has moved
	Approved         // the same, unless the column also has a word for Booked
	Pending          // the money has not moved yet
	Failed           // the money has not moved
	Refused          // the same, since somebody has refused the payment
	Reversed         // the row is a reversed payment, or a reversal
	Doubtful         // something is wrong with the payment, but it may have been booked
)

// IsAdverse reports whether m is evidence against counting the row as a payment.
func (m Meaning) IsAdverse() bool { return m >= Pending }

// IsBooked reports whether m says that the money has moved.
func (m Meaning) IsBooked() bool { return m == Booked || m == Approved }

// IsUnbooked reports whether m says that no money has moved.
func (m Meaning) IsUnbooked() bool { return m == Pending || m == Failed || m == Refused }

// spellings returns words as tabular.Fold normalizes them. It adds their feminine forms, and the
// forms that remain of text that is not UTF-8, since an unused column may have any encoding.
func spellings(words string) (all []string) {
	isAccented := func(r rune) bool { return r > unicode.MaxASCII }
	for word := range strings.FieldsSeq(words) {
		all = append(all, tabular.Fold(word))
		if rest := strings.Join(strings.FieldsFunc(word, isAccented), ""); len(rest) > 4 { // or it may be a name
			all = append(all, tabular.Fold(rest))
		}
		if stem, found := strings.CutSuffix(word, "o"); found && len(word) > 6 {
			all = append(all, tabular.Fold(stem)+"a")
		} else if strings.HasSuffix(word, "é") {
			all = append(all, tabular.Fold(word)+"e")
		}
	}
	return slices.Compact(all)
}

// valueMeanings returns the meanings of values, which tabular.Fold has normalized.
var valueMeanings = sync.OnceValue(func() map[string]Meaning {
	meanings := make(map[string]Meaning)
	for _, entry := range vocabulary {
		for _, word := range spellings(entry.words) {
			meanings[word] = entry.asValue
			for subject := range strings.FieldsSeq(subjectWords) {
				meanings[subject+word] = entry.asValue
			}
			for negation := range strings.FieldsSeq(negationWords) {
				if entry.asFlag.IsBooked() { // a later entry may be more specific
					meanings[negation+word] = entry.asFlag.negated()
				}
			}
		}
	}
	return meanings
})

// negated returns the opposite of m, which is Booked or Approved. A row that is not booked may
// precede one that is, so it counts as pending.
func (m Meaning) negated() Meaning {
	if m == Booked {
		return Pending
	}
	return Doubtful
}

// MeaningOf returns what text says by itself. It must be one word of the vocabulary. An adverse
// word may be followed by punctuation and a reason, as in "Declined - limit".
func MeaningOf(text string) Meaning {
	const longest = 40
	if text == "" || IsDigit(text[0]) {
		return Unknown
	}
	if len(text) <= longest {
		if m := valueMeanings()[tabular.Fold(text)]; m != Unknown {
			return m
		}
	}
	if end := strings.IndexFunc(text[:min(len(text), longest)], startsReason); end > 0 {
		if m := valueMeanings()[tabular.Fold(text[:end])]; m.IsAdverse() {
			return m
		}
	}
	return Unknown
}

func startsReason(r rune) bool { return r == '|' || (unicode.IsPunct(r) && r != '\'' && r != '&') }

var (
	namesReversal = Matcher(reversalWords + "|" + wordsFor(Reversed))
	namesRefund   = Matcher(refundWords)
	namesOwn      = Matcher(ownPaymentWords)
)

// wordsFor returns a pattern for the words that have the meaning m as the name of a flag.
func wordsFor(m Meaning) string {
	var words []string
	for _, entry := range vocabulary {
		if entry.asFlag == m {
			words = append(words, entry.words)
		}
	}
	return anyOf(strings.Join(words, " "))
}

// IsReversal reports whether a transaction kind, such as Storno, says that its rows undo payments.
func IsReversal(kind string) bool {
	kind = tabular.Fold(kind)
	return namesReversal(kind) && !namesOwn(kind)
}

// MayBeReversal is like [IsReversal], but also accepts ambiguous kinds such as Return and Refund.
func MayBeReversal(kind string) bool {
	folded := tabular.Fold(kind)
	return IsReversal(kind) || (namesRefund(folded) && !namesOwn(folded))
}

// IsSurelyCurrency is like [IsCurrency], but rejects codes such as ALL that are also words.
func IsSurelyCurrency(text string) bool {
	return IsCurrency(text) && !slices.Contains(strings.Fields(wordlikeCodes), strings.ToUpper(text))
}
