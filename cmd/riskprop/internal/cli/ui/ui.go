// Package ui writes everything that people read, and decides which stream it goes to:
//
//   - The story of a run (what is done, how long it took, what came out) goes to standard output. With
//     --json, standard output has one JSON object and nothing else, and the story goes to standard error.
//   - Warnings, and the one error that ends a run, go to standard error and begin with "riskprop: ".
//     Their text begins with a lower-case letter and ends without a period.
//   - On a terminal the last line may be replaced to show progress. Elsewhere there is no such line.
//   - On a terminal, long lines are wrapped at spaces. Elsewhere a message stays on one line.
//   - Text from outside, such as account ids, is quoted unless it is printable.
//   - With --json-logs, all of this is JSON lines on standard error, except for the object of --json.
//   - With --quiet, only warnings, errors, JSON and a command's answer remain; see [UI.Quiet].
//   - If standard output fails, the run ends, since nobody would learn its result.
package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"
)

// UI is the only writer to the standard streams. Safe for concurrent use.
type UI struct {
	stdout, stderr io.Writer
	fail           context.CancelCauseFunc        // ends the run
	log            atomic.Pointer[zerolog.Logger] // see LogWith; nil: text for people
	json           atomic.Bool                    // see OnlyJSON

	story        io.Writer // stdout, or stderr with --json; set before the command runs
	quiet, muted bool      // see Quiet
	verbose      bool
	collected    *[]string // see Collect

	mu       sync.Mutex
	inPlace  bool // the story goes to a terminal
	status   bool // its last line will be replaced
	unusable bool // stdout failed
}

// New returns a UI that calls fail if standard output fails.
func New(stdout, stderr io.Writer, fail context.CancelCauseFunc) *UI {
	u := &UI{stdout: stdout, stderr: stderr, fail: fail, story: stdout}
	if file, ok := stdout.(*os.File); ok {
		info, err := file.Stat()
		// also true for the null device, which does no harm
		u.inPlace = err == nil && info.Mode()&fs.ModeCharDevice != 0
	}
	return u
}

// Collect returns a UI that prints nothing, and appends warnings and details to a list.
func Collect(list *[]string) *UI {
	u := New(io.Discard, io.Discard, nil)
	u.Quiet(false)
	u.collected = list
	return u
}

// Format is embedded in the options of every command that reports. A flag that excludes --json has
// the tag xor:"json".
type Format struct {
	JSON bool `name:"json" xor:"json" help:"Write the result as JSON to standard output, and all text to standard error."`
}

// AfterApply is called by the parser of the command line.
func (f Format) AfterApply(u *UI) error {
	if f.JSON {
		u.OnlyJSON()
	}
	return nil
}

// OnlyJSON keeps standard output free for the one JSON object.
func (u *UI) OnlyJSON() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.story, u.inPlace = u.stderr, false
	u.json.Store(true)
}

// Quiet drops progress, and the library's narrative. Unless the whole story is the command's
// answer, it also drops Say, Text and Note. Call it before the command runs.
func (u *UI) Quiet(storyIsAnswer bool) {
	u.quiet, u.muted = true, !storyIsAnswer
	if u.json.Load() { // the JSON is the answer
		u.story = io.Discard
	}
}

// SetVerbose records --verbose. Call it before the command runs.
func (u *UI) SetVerbose(verbose bool) { u.verbose = verbose }

// Verbose reports whether the user wants details, such as the things that have not changed.
func (u *UI) Verbose() bool { return u.verbose }

// Say adds a line to the story.
func (u *UI) Say(format string, args ...any) {
	if !u.muted {
		u.Answer(format, args...)
	}
}

// Answer is Say for a line that --quiet keeps.
func (u *UI) Answer(format string, args ...any) {
	u.say(zerolog.InfoLevel, "", format, args...)
}

// Verbatim is Answer for the content of a file, which is never wrapped.
func (u *UI) Verbatim(text string) { u.print(u.story, text+"\n") }

// Warn writes a warning.
func (u *UI) Warn(format string, args ...any) {
	u.say(zerolog.WarnLevel, "riskprop: warning: ", format, args...)
}

// WarnEach shows each warning of some lists.
func (u *UI) WarnEach(lists ...[]string) {
	for _, warning := range slices.Concat(lists...) {
		u.Warn("%s", warning)
	}
}

// Note writes a remark to standard error.
func (u *UI) Note(format string, args ...any) {
	if !u.muted {
		u.Detail(format, args...)
	}
}

// Detail is Note for a part of the error that follows, which --quiet keeps.
func (u *UI) Detail(format string, args ...any) {
	u.say(zerolog.InfoLevel, "riskprop: ", format, args...)
}

// Error writes the error that ends the run.
func (u *UI) Error(err error) {
	u.say(zerolog.ErrorLevel, "riskprop: error: ", "%v", err)
}

// say writes a line to the story, or to standard error if it has a prefix. With a logger it is a line of
// that.
func (u *UI) say(level zerolog.Level, prefix, format string, args ...any) {
	if u.collected != nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		*u.collected = append(*u.collected, fmt.Sprintf(format, args...))
		return
	}
	if log := u.log.Load(); log != nil {
		log.WithLevel(level).Msg(strings.TrimSpace(fmt.Sprintf(format, args...)))
		return
	}
	w := u.story
	if prefix != "" {
		w = u.stderr
	}
	u.print(w, wrap(prefix+fmt.Sprintf(format, args...)+"\n", columns(w)))
}

// Text adds text to the story, without appending a newline.
func (u *UI) Text(text string) {
	if !u.muted {
		u.print(u.story, wrap(text, columns(u.story)))
	}
}

// Prompt writes text to standard error as it is.
func (u *UI) Prompt(text string) { u.print(u.stderr, text) }

// Live reports whether the story goes to a terminal, where its last line can be replaced.
func (u *UI) Live() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.inPlace
}

// SetLive overrides whether the story goes to a terminal. It is meant for tests.
func (u *UI) SetLive(live bool) { u.inPlace = live }

// print removes any progress line, and writes text to w.
func (u *UI) print(w io.Writer, text string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.clear()
	u.write(w, text)
}

// Show replaces the last line of a terminal, to show progress. Elsewhere it does nothing.
func (u *UI) Show(format string, args ...any) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.inPlace || u.quiet || u.log.Load() != nil {
		return
	}
	u.clear()
	u.write(u.story, elide(fmt.Sprintf(format, args...), columns(u.story)))
	u.status = true
}

// Bar returns a bar for Show that says how much of all is done, or nothing if all is 0: unknown.
func Bar(done, all int) string {
	const width = 20
	if all == 0 {
		return ""
	}
	full := width * done / all
	return "[" + strings.Repeat("#", full) + strings.Repeat(".", width-full) + "]"
}

// clear removes the line of Show.
func (u *UI) clear() {
	if u.status {
		u.write(u.story, "\r\x1b[K")
		u.status = false
	}
}

// JSON writes v to standard output as one JSON object.
func (u *UI) JSON(v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the result: %w", err)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.write(u.stdout, string(text)+"\n")
	return nil
}

// Report writes v as JSON if --json was given, and does nothing otherwise.
func (u *UI) Report(v any) error {
	if !u.json.Load() {
		return nil
	}
	return u.JSON(v)
}

// write writes text. An error of standard error is ignored, as there is nobody to tell.
func (u *UI) write(w io.Writer, text string) {
	if _, err := io.WriteString(w, text); err != nil && w == u.stdout {
		u.unusable = true
		u.fail(fmt.Errorf("write to standard output: %w", err))
	}
}

// Broken reports whether standard output failed.
func (u *UI) Broken() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.unusable
}
