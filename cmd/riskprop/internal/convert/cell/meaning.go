package cell

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"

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

// forms returns words, with their feminine forms.
func forms(words string) (all []string) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, word)
		if stem, found := strings.CutSuffix(word, "o"); found && len(word) > 6 {
			all = append(all, stem+"a")
		} else if strings.HasSuffix(word, "é") {
			all = append(all, word+"e")
		}
	}
	return all
}

// appendKey appends the form in which text is looked up: its ASCII letters and digits in lower
// case, with a question mark for each run of other characters. The key is thus cheap, and is the
// same in most encodings, which an unused column may have.
func appendKey(key []byte, text string) []byte {
	for i, c := range []byte(text) {
		if lower := c | ' '; IsDigit(c) || (lower >= 'a' && lower <= 'z') {
			key = append(key, lower)
		} else if c > unicode.MaxASCII && (i == 0 || text[i-1] <= unicode.MaxASCII) {
			key = append(key, '?')
		}
	}
	return key
}

// valueMeanings returns the meanings of values, by their keys.
var valueMeanings = sync.OnceValue(func() map[string]Meaning {
	meanings := make(map[string]Meaning)
	add := func(prefixes, word string, m Meaning) {
		for _, spelling := range []string{word, norm.NFD.String(word), tabular.Fold(word)} {
			for prefix := range strings.SplitSeq(prefixes, " ") {
				meanings[string(appendKey([]byte(prefix), spelling))] = m
			}
		}
	}
	for _, entry := range vocabulary {
		for _, word := range forms(entry.words) {
			add(" "+subjectWords, word, entry.asValue)
			add("", word+"payment", entry.asValue)
			if entry.asFlag.IsBooked() { // a later entry may be more specific
				add(negationWords, word, entry.asFlag.negated())
			}
		}
	}
	return meanings
})

// keyStarts marks the first three characters of each key of valueMeanings, by startIndex.
var keyStarts = sync.OnceValue(func() *[1 << 15]bool {
	starts := new([1 << 15]bool)
	for key := range valueMeanings() {
		starts[startIndex(key+"  ")] = true
	}
	return starts
})

func startIndex(key string) int { return int(key[0]%32)<<10 | int(key[1]%32)<<5 | int(key[2]%32) }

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
	start := appendKey(make([]byte, 0, 4), text[:min(len(text), 4)])
	if len(start) >= 3 && !keyStarts()[startIndex(string(start))] { // fast path for names and free text
		return Unknown
	}
	lookUp := func(text string) Meaning { return valueMeanings()[string(appendKey(make([]byte, 0, longest), text))] }
	text = text[:min(len(text), longest)]
	if m := lookUp(text); m != Unknown {
		return m
	}
	if end := strings.IndexFunc(text, startsReason); end > 0 && lookUp(text[:end]).IsAdverse() {
		return lookUp(text[:end])
	}
	return Unknown
}

func startsReason(r rune) bool {
	return unicode.IsSymbol(r) || (unicode.IsPunct(r) && r != '\'' && r != '&')
}

var (
	namesReversal = lazyMatcher(func() string { return reversalWords + "|" + wordsFor(Reversed) })
	namesRefund   = Matcher(refundWords)
	namesOwn      = Matcher(ownPaymentWords)
)

// anyOf returns a pattern that matches any of words, as tabular.Fold normalizes them. Fold drops an
// accented letter that is not UTF-8, so these are optional.
func anyOf(words string) string {
	var pattern strings.Builder
	for _, word := range forms(words) {
		pattern.WriteByte('|')
		for _, r := range word {
			pattern.WriteString(tabular.Fold(string(r)))
			if r > unicode.MaxASCII {
				pattern.WriteByte('?')
			}
		}
	}
	return pattern.String()[1:]
}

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
