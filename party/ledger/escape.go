package ledger

import (
	"fmt"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Escape makes text safe as a CSV cell in spreadsheets and terminals. It adds a leading apostrophe
// to unsafe text, such as a formula, and escapes control characters, including bidirectional
// controls, as in \u{1B}. [rows] restores the original text when reading.
func Escape(text string) string { return tabular.Escape(text) }

// Unescape reverses [Escape]. Text that is not escaped is returned unchanged.
func Unescape(text string) string { return tabular.Unescape(text) }

// Quote quotes text for use in a message, escaping unprintable characters and truncating it to 40
// characters.
func Quote(text string) string {
	const limit = 40
	if runes := []rune(text[:min(len(text), 4*limit+1)]); len(runes) > limit {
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
