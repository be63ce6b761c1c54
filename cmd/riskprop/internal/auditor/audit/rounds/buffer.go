package rounds

import (
	"fmt"
	"strings"
)

// Printer receives the lines of a view.
type Printer interface {
	Say(format string, args ...any)
}

// Buffer is a Printer that holds lines back, so that a failure can be printed above them.
type Buffer struct{ lines []string }

// Say appends a line to the buffer.
func (b *Buffer) Say(format string, args ...any) {
	b.lines = append(b.lines, strings.Split(fmt.Sprintf(format, args...), "\n")...)
}

// Flush prints the buffered lines to out, and empties the buffer.
func (b *Buffer) Flush(out Printer) {
	for _, line := range b.lines {
		out.Say("%s", line)
	}
	b.lines = nil
}
