package alarm

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// These formats are stored in monthly.json, and the code that accepts alarms is a digest of the
// texts. They must not change.
const (
	changeText   = "%s: %s, against %s last month; likely cause: %s"
	doublingText = "a quarter or more of the rows repeat earlier ones, and two files have the same payments; " +
		"likely cause: a corrected file lies beside the one that it replaces"
	doubtText = "%s; a --dry-run of that month shows the remedy; " +
		"if the export is right, add dismiss: [%s] to the mapping"
	columnText = "%s; a --dry-run of that month shows the columns, " +
		"and the lines for the mapping that drop, net or ignore their values"
	fallText = "the reported accounts in the labels fell from %s to %s: " +
		"lines are missing, or the word for a report has changed"
	mangledText = "the labels train no model: a spreadsheet seems to have dropped leading zeros or rounded the id " +
		"in %s of the reports. Restore the ids as text"
	wordsText = "the labels have more lines with unknown words than reports, and those lines train no model; " +
		"a --dry-run of that month shows the words: list them under reported, cleared or open in labels.yaml"

	keyText    = "a key was abandoned: "
	abortText  = "%s ended %s in round %s, after its key generation had begun"
	reasonText = ". The abort gave the reason "
	unfitText  = ". A bank reports that the key failed verification: " +
		"if so, a member or its machine sent false values, and the log does not tell which"
)

// String returns the text with which a is shown and stored.
func (a Alarm) String() string {
	switch a.Kind {
	case Change:
		return fmt.Sprintf(changeText, a.Figure, a.Now, a.Before, a.Cause)
	case Doubling:
		return doublingText
	case Doubt:
		if a.Figure == "" {
			return fmt.Sprintf(columnText, a.Cause)
		}
		return fmt.Sprintf(doubtText, a.Cause, a.Figure)
	case Fall:
		return fmt.Sprintf(fallText, a.Before, a.Now)
	case Mangled:
		return fmt.Sprintf(mangledText, a.Now)
	case Words:
		return wordsText
	case Key:
		if a.reason == "" {
			return keyText + a.Abort.String()
		}
		return keyText + a.Abort.String() + reasonText + a.reason
	}
	return a.text
}

// String returns an account of the abort, without its reason.
func (a Abort) String() string {
	text := fmt.Sprintf(abortText, a.By, a.Session, strconv.Itoa(a.Round))
	if a.Unfit {
		text += unfitText
	}
	return text
}

// MarshalText encodes the alarm as its [Alarm.String].
func (a Alarm) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText reads an alarm that any release has stored. It never fails, and a.String always
// returns text: one that fits no format yields an [Unknown] alarm.
func (a *Alarm) UnmarshalText(text []byte) error {
	if *a = parse(string(text)); a.String() != string(text) {
		*a = Alarm{text: string(text)}
	}
	return nil
}

func parse(text string) Alarm {
	// Try this kind first, since another bank chooses the reason, and could imitate other formats.
	if rest, found := strings.CutPrefix(text, keyText); found {
		account, reason, _ := strings.Cut(rest, reasonText)
		account, unfit := strings.CutSuffix(account, unfitText)
		if f := scanAbort(account); f != nil {
			round, _ := strconv.Atoi(f[2]) // UnmarshalText checks the result
			return Alarm{Kind: Key, Abort: Abort{By: f[0], Session: f[1], Round: round, Unfit: unfit}, reason: reason}
		}
	}
	if f := scanChange(text); f != nil {
		return Alarm{Kind: Change, Figure: f[0], Now: f[1], Before: f[2], Cause: f[3]}
	}
	if f := scanDoubt(text); f != nil {
		return Alarm{Kind: Doubt, Cause: f[0], Figure: f[1]}
	}
	if f := scanColumn(text); f != nil {
		return Alarm{Kind: Doubt, Cause: f[0]}
	}
	if f := scanFall(text); f != nil {
		return Alarm{Kind: Fall, Before: f[0], Now: f[1]}
	}
	if f := scanMangled(text); f != nil {
		return Alarm{Kind: Mangled, Now: f[0]}
	}
	if text == wordsText {
		return Alarm{Kind: Words}
	}
	if text == doublingText {
		return Alarm{Kind: Doubling}
	}
	return Alarm{}
}

var (
	scanAbort   = scanner(abortText)
	scanChange  = scanner(changeText)
	scanColumn  = scanner(columnText)
	scanDoubt   = scanner(doubtText)
	scanFall    = scanner(fallText)
	scanMangled = scanner(mangledText)
)

// scanner returns a function that finds the values that stand in a text for the %s verbs of format,
// or nil if the text does not fit. Earlier values are as long as possible, so the first may contain
// any separator. The pattern is compiled on first use, since most commands read no alarm.
func scanner(format string) func(text string) []string {
	pattern := sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(format), "%s", "(.*)") + "$")
	})
	return func(text string) []string {
		match := pattern().FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		return match[1:]
	}
}
