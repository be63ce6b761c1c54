// Package warning represents the warnings about a bank's data, labels and results.
//
// Many of them quote account ids or other cells, and must stay out of the logs of unattended runs.
// A warning is therefore private unless its [Kind] says otherwise.
package warning

import "fmt"

// Kind says what a warning is about.
type Kind int

// The kinds of warnings.
const (
	Unknown Kind = iota // only the text is known, because it was stored or comes from another process
	Data                // a file has rows or columns that are skipped or doubtful
	Label               // a labels file has unknown words, contradictions or unknown accounts
	Model               // the model behind the initial scores is weak, or its reasons are unreadable

	// The remaining kinds are public. Their details must never name a customer.
	NumericID     // an id looks as if a spreadsheet has changed it
	Misfit        // the data do not fit the session, or the labels do not fit the data
	Omitted       // counts further warnings, which are not listed
	ChangedScores // a scores file no longer gives its ranks
)

// WholeFile is the Line of a warning that cites no line. Line 0 is a label restored from a saved
// copy.
const WholeFile = -1

// Warning describes one problem that does not stop a command.
type Warning struct {
	Kind   Kind
	File   string // name of the file that the text begins with; may be empty
	Line   int    // first line in File that has the problem, or WholeFile
	Count  int    // number of lines that have it; 0 if they were not counted
	Detail string // the problem and its remedy; only for display
}

// New returns a warning that does not begin with a location.
func New(kind Kind, format string, args ...any) Warning { return In(kind, "", format, args...) }

// In returns a warning about a whole file.
func In(kind Kind, file, format string, args ...any) Warning {
	return At(kind, file, WholeFile, format, args...)
}

// At returns a warning about a line of a file.
func At(kind Kind, file string, line int, format string, args ...any) Warning {
	return Warning{Kind: kind, File: file, Line: line, Detail: fmt.Sprintf(format, args...)}
}

// Private reports whether w may name a customer.
func (w Warning) Private() bool {
	switch w.Kind {
	case NumericID, Misfit, Omitted, ChangedScores:
		return false
	}
	return true
}

// String returns the text with which w is shown and stored.
func (w Warning) String() string {
	text := w.Detail
	if w.Count > 1 {
		text += fmt.Sprintf(" (%d times)", w.Count)
	}
	switch {
	case w.Line != WholeFile:
		return fmt.Sprintf("%s:%d: %s", w.File, w.Line, text)
	case w.File != "":
		return w.File + ": " + text
	}
	return text
}

// MarshalText encodes the warning as its [Warning.String].
func (w Warning) MarshalText() ([]byte, error) { return []byte(w.String()), nil }

// UnmarshalText reads a stored warning. Whatever the text says, the result is of the kind
// [Unknown], and so private.
func (w *Warning) UnmarshalText(text []byte) error {
	*w = New(Unknown, "%s", text)
	return nil
}

// List holds warnings in the order in which they are shown.
type List []Warning

// Split separates the warnings that may be logged from the private ones.
func (l List) Split() (public, private List) {
	for _, w := range l {
		if w.Private() {
			private = append(private, w)
		} else {
			public = append(public, w)
		}
	}
	return public, private
}

// Texts returns the text of each warning.
func (l List) Texts() (texts []string) {
	for _, w := range l {
		texts = append(texts, w.String())
	}
	return texts
}
