package ui

import (
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapes makes a console interpret ANSI escape codes, and reports whether it succeeded. The
// classic console would otherwise print them.
func enableEscapes(console *os.File) bool {
	handle := windows.Handle(console.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return false
	}
	mode |= windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	return windows.SetConsoleMode(handle, mode) == nil
}
