package ledger

import (
	"fmt"
	"strings"
)

// formula are the characters with which a formula may begin, and the one that keeps it from being
// one.
const formula = "=+-@\t\r'"

// Escape returns text for a CSV file that people may open with a program for tables. These take
// some texts for formulas and compute them. An apostrophe before it keeps it a text. [Rows]
// removes it again.
func Escape(text string) string {
	if text != "" && strings.Contains(formula, text[:1]) {
		return "'" + text
	}
	return text
}

// Unescape undoes Escape. Other texts stay as they are.
func Unescape(text string) string {
	if len(text) > 1 && text[0] == '\'' && strings.Contains(formula, text[1:2]) {
		return text[1:]
	}
	return text
}

// Quote returns a text from a file in quotes, for a message: with unprintable characters escaped,
// and cut after 40 characters.
func Quote(text string) string {
	const limit = 40
	if runes := []rune(text); len(runes) > limit {
		return fmt.Sprintf("%q…", string(runes[:limit]))
	}
	return fmt.Sprintf("%q", text)
}

// QuoteAll quotes the first 20 names for a message, and says how many more there are.
func QuoteAll(names []string) string {
	const limit = 20
	var quoted []string
	for _, name := range names[:min(limit, len(names))] {
		quoted = append(quoted, Quote(name))
	}
	text := strings.Join(quoted, ", ")
	if more := len(names) - limit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
