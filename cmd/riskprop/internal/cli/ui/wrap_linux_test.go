package ui

import (
	"bufio"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Lines are wrapped only on a stream that is a terminal. Verbatim output is never wrapped.
func TestWrapsOnlyOnTerminal(t *testing.T) {
	screen := bufio.NewReader(pseudoTerminal(t))
	if err := unix.IoctlSetWinsize(int(os.Stdin.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 20}); err != nil {
		t.Fatal(err)
	}
	const text = "the banks match their payments"
	var pipe strings.Builder
	for _, u := range []*UI{New(os.Stdin, &pipe, nil), New(&pipe, os.Stdin, nil)} {
		u.Say(text)
		u.Verbatim(text)
		u.Note(text)
	}
	New(os.Stdin, &pipe, nil).Text("$")
	shown, err := screen.ReadString('$')
	want := "the banks match\ntheir payments\n" + text + "\nriskprop: the banks\n  match their\n  payments\n$"
	if strings.ReplaceAll(shown, "\r", "") != want || err != nil {
		t.Errorf("the terminal has %q, %v", shown, err)
	}
	if want := "riskprop: " + strings.Repeat(text+"\n", 3); pipe.String() != want {
		t.Errorf("the pipe has %q", pipe.String())
	}
}
