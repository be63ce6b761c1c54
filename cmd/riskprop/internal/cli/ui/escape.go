package ui

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// escape replaces the characters that can control a terminal or reorder a line with \uXXXX, and
// invalid UTF-8 with \xXX. It keeps line feeds and tabs. JSON text keeps its meaning.
func escape(text string) string {
	// Most output is plain ASCII, which needs neither the Unicode tables nor a copy.
	if !strings.ContainsFunc(text, func(c rune) bool { return c > '~' || (c < ' ' && c != '\n') }) {
		return text
	}
	var b strings.Builder
	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		switch {
		case c == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case c != '\n' && c != '\t' && unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			fmt.Fprintf(&b, `\u%04x`, c)
		default:
			b.WriteRune(c)
		}
		text = text[size:]
	}
	return b.String()
}

// continuation starts a line that continues a message, and that users' text may therefore begin.
// Line breaks are marked rather than escaped because an error's text does not show whether one
// separates joined errors or is part of a path.
const continuation = "  | "

// markBreaks starts every line of a text but the first with continuation.
var markBreaks = strings.NewReplacer("\r\n", "\n"+continuation, "\n", "\n"+continuation).Replace

// ownLines is an argument whose line breaks are all riskprop's own.
type ownLines string

// markedValue formats a value with its line breaks marked.
type markedValue struct{ value any }

func (m markedValue) Format(f fmt.State, verb rune) {
	_, _ = io.WriteString(f, markBreaks(fmt.Sprintf(fmt.FormatString(f, verb), m.value))) // f is a buffer
}

// sprintMarked is like [fmt.Sprintf], but only format can start a line without a mark.
func sprintMarked(format string, args []any) string {
	marked := make([]any, len(args))
	for i, arg := range args {
		switch arg.(type) {
		case ownLines, int: // an int may be the width of a verb such as %*s
			marked[i] = arg
		default:
			marked[i] = markedValue{arg}
		}
	}
	return fmt.Sprintf(format, marked...)
}

var diagnosticStart = regexp.MustCompile(`(?m)^riskprop:`)

// layOut prepares main output for a terminal of the given width. It marks the lines that would
// look like a warning or error, as one that starts with a file name can.
func layOut(text string, width int) string {
	return diagnosticStart.ReplaceAllString(wrap(text, width), continuation+"$0")
}
