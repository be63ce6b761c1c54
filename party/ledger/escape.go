package ledger

import (
	"fmt"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Escape returns text for a CSV cell that is safe in spreadsheets and terminals. Text that could be
// taken for a formula, or has control or direction characters, gets a leading apostrophe, and such
// characters are spelled as \u{1B}. [Rows] restores the text.
func Escape(text string) string { return tabular.Escape(text) }

// Unescape undoes Escape. Other texts stay as they are.
func Unescape(text string) string { return tabular.Unescape(text) }

// Quote returns a text from a file in quotes, for a message: with unprintable characters escaped,
// and cut after 40 characters.
// It is exported for riskprop's own commands.
func Quote(text string) string {
	const limit = 40
	if runes := []rune(text[:min(len(text), 4*limit+1)]); len(runes) > limit {
		return fmt.Sprintf("%q…", string(runes[:limit]))
	}
	return fmt.Sprintf("%q", text)
}

// QuoteAll quotes the first 20 names for a message, and says how many more there are.
// It is exported for riskprop's own commands.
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
