// Package human formats values in a consistent, human-readable way for errors, reports and
// terminals.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package human

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// List joins names as in "a, b and c". An empty list gives "nobody".
func List(names []string) string {
	if len(names) == 0 {
		return "nobody"
	}
	if len(names) == 1 {
		return names[0]
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// Capitalize upper-cases the first character of text.
func Capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if first == utf8.RuneError { // empty, or invalid UTF-8
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// Duration formats seconds using at most two units, such as "3 min 20 s".
func Duration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", max(0, seconds))
	case d < time.Minute:
		return fmt.Sprintf("%.0f s", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%d days %d h", d/(24*time.Hour), d%(24*time.Hour)/time.Hour)
}

// Time is the layout for displaying UTC timestamps.
const Time = "2006-01-02 15:04:05 UTC"

// Size formats a byte count in decimal units, such as "1.5 MB".
func Size(bytes int64) string {
	switch {
	case bytes < 1000:
		return fmt.Sprintf("%d B", bytes)
	case bytes < 1_000_000:
		return fmt.Sprintf("%.1f kB", float64(bytes)/1e3)
	case bytes < 1_000_000_000:
		return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
	}
	return fmt.Sprintf("%.2f GB", float64(bytes)/1e9)
}

// Printable makes untrusted text safe for a terminal. It truncates text to 40 characters, and
// quotes the result if it contains unprintable characters.
func Printable(text string) string {
	const limit = 40
	if runes := []rune(text); len(runes) > limit {
		text = string(runes[:limit-1]) + "…"
	}
	return Uncut(text)
}

// Uncut is like [Printable] but does not truncate. Use it for text needed in full, such as a path.
func Uncut(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// Inline shows each line feed in text as \n, so that a file name in it cannot start a line.
func Inline(text string) string { return strings.ReplaceAll(text, "\n", `\n`) }

// OneLine joins the lines of an error message with semicolons. Combined errors, such as from
// several servers, span multiple lines.
func OneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// Percent formats a fraction as a percentage, without rounding small positive values to zero.
func Percent(share float64) string {
	if share > 0 && share < 0.001 {
		return "< 0.1 %"
	}
	return fmt.Sprintf("%.1f %%", 100*share)
}

// Iterations formats an iteration count, such as "2 iterations in each of 3 periods".
func Iterations(iterations, periods int) string {
	if periods > 1 {
		return fmt.Sprintf("%s in each of %d periods", Count(iterations, "iteration"), periods)
	}
	return Count(iterations, "iteration")
}

// Count formats n followed by noun, adding "s" unless n is 1.
func Count(n int, noun string) string { return strconv.Itoa(n) + " " + plural(n, noun) }

func plural(n int, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}
