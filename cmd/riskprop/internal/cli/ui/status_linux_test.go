package ui

import (
	"io"
	"os"
	"testing"
)

func TestAttendedNeedsTwoTerminals(t *testing.T) {
	pseudoTerminal(t)
	terminal := os.Stdin
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0) // a character device, like a terminal
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	for _, stdout := range []io.Writer{terminal, null, io.Discard} {
		for _, stderr := range []io.Writer{terminal, null, io.Discard} {
			want := stdout == terminal && stderr == terminal
			if got := New(stdout, stderr, nil).Attended(); got != want {
				t.Errorf("%v and %v: got %t, want %t", stdout, stderr, got, want)
			}
		}
	}
}
