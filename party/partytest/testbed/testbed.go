package testbed

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// Trigger is an output that calls Do as soon as it holds Text.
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

// ErrBroken is an error for the hooks of a log.
var ErrBroken = errors.New("the disk is broken")

// must fails the test on an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
