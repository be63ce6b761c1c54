package testbed

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// Trigger is an io.Writer that calls Do once, as soon as the output written to it contains Text.
type Trigger struct {
	Seen bytes.Buffer
	Text string
	Do   func() error
}

func (w *Trigger) Write(p []byte) (int, error) {
	n, _ := w.Seen.Write(p)
	if w.Text != "" && strings.Contains(w.Seen.String(), w.Text) {
		w.Text = ""
		if err := w.Do(); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// ErrBroken is an error for tests to inject, for example through a log's hooks.
var ErrBroken = errors.New("the disk is broken")

// must fails the test on an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
