package ui

import (
	"io"
	"os"
	"testing"

	"golang.org/x/sys/windows"
)

func TestWindowsConsoleInterpretsEscapes(t *testing.T) {
	_, _, _ = windows.NewLazySystemDLL("kernel32.dll").NewProc("AllocConsole").Call() // fails if there is one
	console, err := os.OpenFile("CONOUT$", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer console.Close()
	handle := windows.Handle(console.Fd())
	if err := windows.SetConsoleMode(handle, windows.ENABLE_PROCESSED_OUTPUT); err != nil {
		t.Fatal(err)
	}
	live := New(console, io.Discard, nil).Live()
	var mode uint32
	err = windows.GetConsoleMode(handle, &mode)
	if err != nil || !live || mode&windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING == 0 {
		t.Errorf("live: %t, mode %#x, %v", live, mode, err)
	}
}
