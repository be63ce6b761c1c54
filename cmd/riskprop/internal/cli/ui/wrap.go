package ui

import (
	"regexp"
	"strings"
)

// minColumn is the least width of a table's last column in which its text is wrapped.
const minColumn = 24

// rowIndent precedes the cells that do not fit on a row's first line.
const rowIndent = "           "

var cellGap = regexp.MustCompile(`  +`)

// word matches the spaces before a word, and the word. A quoted value counts as one word. So does a
// command with flags, because it would run without some of them if it were pasted as two lines.
var word = regexp.MustCompile(
	`( *)(riskprop(?: [^-\s]\S*\w){1,3}(?: -\S+(?: '[^']*'\S*| [^-\s]\S*)?)+|"[^"]*"\S*|[^ ]+(?: %\S*)?)`)

// pasted matches a line that users copy: a command, or a setting in YAML.
var pasted = regexp.MustCompile(`^ *riskprop |^ +[a-z_]+: (\S+|\[.*\])$`)

// wrap breaks the lines of text at spaces, so that they fit the width. A longer word is left whole.
// A width of 0 means no limit.
func wrap(text string, width int) string {
	if width == 0 {
		return text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if displayWidth([]rune(line)) > width && !pasted.MatchString(line) {
			lines[i] = wrapLine(line, width)
		}
	}
	return strings.Join(lines, "\n")
}

func wrapLine(line string, width int) string {
	indent := hangingIndent(line)
	if indent > max(len(rowIndent), width-minColumn) {
		return wrapRow(line, width)
	}
	return wrapWords(line, indent, width)
}

// wrapRow breaks a table row that is too wide between two cells, and drops the padding of the rest.
func wrapRow(row string, width int) string {
	end := 0
	for _, at := range cellGap.FindAllStringIndex(row, -1) {
		if displayWidth([]rune(row[:at[0]])) <= width {
			end = at[0]
		}
	}
	if end == 0 {
		return wrapWords(row, len(rowIndent), width)
	}
	rest := cellGap.ReplaceAllString(strings.TrimSpace(row[end:]), "  ")
	return row[:end] + "\n" + wrapWords(rowIndent+rest, len(rowIndent), width)
}

func wrapWords(line string, indent, width int) string {
	var b strings.Builder
	column := 0
	for _, match := range word.FindAllStringSubmatch(line, -1) {
		spaces, text := match[1], match[2]
		length := displayWidth([]rune(text))
		if column > 0 && column+len(spaces)+length > width {
			b.WriteByte('\n')
			spaces, column = strings.Repeat(" ", max(0, min(indent, width-length))), 0
		}
		b.WriteString(spaces + text)
		column += len(spaces) + length
	}
	return b.String()
}

// hangingIndent returns the indentation of a line's continuation: that of its last column if it is
// a table row or indented, and two spaces for a list item or a diagnostic.
func hangingIndent(line string) int {
	if strings.HasPrefix(line, "- ") || strings.HasPrefix(line, "riskprop: ") {
		return 2
	}
	gap := strings.LastIndex(line, "  ")
	if gap < 0 {
		return 0
	}
	return displayWidth([]rune(line[:gap+2]))
}
