package ui

import (
	"io"
	"os"

	"golang.org/x/term"
	"golang.org/x/text/width"
)

// columns returns the width of the terminal that w writes to, or 0 if there is none.
func columns(w io.Writer) int {
	if file, ok := w.(*os.File); ok {
		columns, _, _ := term.GetSize(int(file.Fd()))
		return columns
	}
	return 0
}

// Attended reports whether standard output and standard error are both terminals, so that a person
// reads them and no log records them.
func (u *UI) Attended() bool { return isTerminal(u.stdout) && isTerminal(u.stderr) }

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// elide shortens line to fit the given number of columns by replacing its middle with an ellipsis.
// A progress line must not wrap, because [UI.clear] erases only one terminal row.
func elide(line string, columns int) string {
	runes := []rune(line)
	if columns < 2 || displayWidth(runes) < columns {
		return line
	}
	head, tail := runes[:min(len(runes), columns/4)], runes
	for len(tail) > 0 && displayWidth(head)+1+displayWidth(tail) >= columns {
		tail = tail[1:]
	}
	return string(head) + "…" + string(tail)
}

func displayWidth(runes []rune) int {
	n := len(runes)
	for _, c := range runes {
		if kind := width.LookupRune(c).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			n++
		}
	}
	return n
}
