package ui

import (
	"regexp"
	"strings"
)

// minColumn is the minimum width needed to wrap text within a table's last column.
const minColumn = 24

// rowIndent is the indentation of the continuation lines when a table row is split between cells.
const rowIndent = "           "

var cellGap = regexp.MustCompile(`  +`)

// word matches a word and its leading spaces. A quoted value counts as one word. So does a riskprop
// command with flags, since a line break would cut off flags when the command is pasted into a
// shell.
var word = regexp.MustCompile(
	`( *)(riskprop(?: [^-\s]\S*\w){1,3}(?: -\S+(?: '[^']*'\S*| "[^"]*"\S*| [^-\s]\S*)?)+|"[^"]*"\S*|[^ ]+(?: %\S*)?)`)

// copyableLine matches lines that must not be wrapped because users copy them: commands and YAML
// settings.
var copyableLine = regexp.MustCompile(`^ *riskprop |^ +[a-z_]+: (\S+|\[.*\])$`)

// wrap breaks the lines of text at spaces to fit in width columns. Words are never split. A width
// of 0 means no limit.
func wrap(text string, width int) string {
	if width == 0 {
		return text
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if displayWidth([]rune(line)) > width && !copyableLine.MatchString(line) {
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

// wrapRow splits an overlong table row at a cell boundary. The remaining cells continue on the next
// line without alignment padding.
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

// hangingIndent returns how far to indent the continuation of a wrapped line. List items and
// diagnostics use two spaces. Table rows align with their last column, and other lines keep their
// indentation.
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
