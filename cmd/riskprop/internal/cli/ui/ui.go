// Package ui writes the commands' user-facing output and chooses the stream for it:
//
//   - A command's main output (steps, timings and results) goes to standard output. With --json, it
//     goes to standard error, and standard output carries a single JSON object.
//   - Warnings and the fatal error go to standard error with the prefix "riskprop: ". They start in
//     lower case and have no final period.
//   - On a terminal, the last line may be overwritten to show progress. Otherwise this progress
//     line is omitted.
//   - On a terminal, long lines are wrapped at spaces. Otherwise they are left intact.
//   - Control characters are escaped in all output. A line break in a warning, an error or an
//     argument of [UI.Say] is marked, so that a file name cannot forge a line.
//   - With --json-logs, messages become JSON lines on standard error. The --json object is
//     unaffected.
//   - With --quiet, progress and informational messages are suppressed; see [UI.Quiet].
//   - A failed write to standard output cancels the command, since its result would be lost.
package ui

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/rs/zerolog"

	"riskprop/party/human"
)

// UI serializes a command's writes to standard output and standard error. Once configured, it is
// safe for concurrent use.
type UI struct {
	stdout, stderr io.Writer
	fail           context.CancelCauseFunc        // cancels the command
	log            atomic.Pointer[zerolog.Logger] // set by LogWith; nil for plain text output
	json           atomic.Bool                    // whether stdout is reserved for the JSON result

	out          io.Writer // main output: stdout, or stderr with --json; set before the command runs
	quiet, muted bool      // quiet suppresses progress; muted suppresses Say, Text and Note
	verbose      bool
	collected    *[]string // if non-nil, messages are appended here instead of printed

	// Complete adds the user's -c flag to the commands that a message recommends. The UI applies it
	// to all messages, so commands call it only for JSON results. Set it before the command runs.
	Complete func(text string) string

	mu            sync.Mutex
	isTerminal    bool // whether the main output is a terminal
	progressShown bool // whether a progress line is on screen
	stdoutFailed  bool // whether a write to stdout has failed
}

// New returns a UI that calls fail if a write to stdout returns an error.
func New(stdout, stderr io.Writer, fail context.CancelCauseFunc) *UI {
	u := &UI{stdout: stdout, stderr: stderr, fail: fail, out: stdout}
	u.Complete = func(text string) string { return text }
	if file, ok := stdout.(*os.File); ok {
		info, err := file.Stat()
		// The null device is also a character device, but treating it as a terminal is harmless.
		u.isTerminal = err == nil && info.Mode()&fs.ModeCharDevice != 0 && enableEscapes(file)
	}
	return u
}

// Collect returns a quiet UI that appends messages from Warn, Detail, Answer and Error to list
// instead of printing them.
func Collect(list *[]string) *UI {
	u := New(io.Discard, io.Discard, nil)
	u.Quiet(false)
	u.collected = list
	return u
}

// Format adds the --json flag to the command options that embed it. Flags that conflict with --json
// carry the tag xor:"json".
type Format struct {
	JSON bool `name:"json" xor:"json" help:"Write the result as JSON to standard output, and all text to standard error."`
}

// AfterApply applies --json to u. The command-line parser calls it.
func (f Format) AfterApply(u *UI) error {
	if f.JSON {
		u.OnlyJSON()
	}
	return nil
}

// OnlyJSON reserves standard output for the JSON result and redirects the main output to standard
// error.
func (u *UI) OnlyJSON() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.out, u.isTerminal = u.stderr, false
	u.json.Store(true)
}

// Quiet suppresses progress and the client package's informational events. It also suppresses Say,
// Text and Note, unless outputIsAnswer is set. Set outputIsAnswer if those methods print the
// command's result. Call Quiet before the command runs.
func (u *UI) Quiet(outputIsAnswer bool) {
	u.quiet, u.muted = true, !outputIsAnswer
	if u.json.Load() { // the JSON object already carries the result
		u.out = io.Discard
	}
}

// SetVerbose records whether --verbose was given. Call it before the command runs.
func (u *UI) SetVerbose(verbose bool) { u.verbose = verbose }

// Verbose reports whether --verbose was given.
func (u *UI) Verbose() bool { return u.verbose }

// Say prints a formatted line to the main output.
func (u *UI) Say(format string, args ...any) {
	if !u.muted {
		u.Answer(format, args...)
	}
}

// Answer is like [UI.Say], but prints even with --quiet, unless --json is also given.
func (u *UI) Answer(format string, args ...any) {
	u.say(zerolog.InfoLevel, "", format, args...)
}

// Verbatim prints text and a newline to the main output without wrapping. Use it for file contents.
func (u *UI) Verbatim(text string) { u.print(u.out, text+"\n") }

// Warn writes a warning to standard error.
func (u *UI) Warn(format string, args ...any) {
	u.say(zerolog.WarnLevel, "riskprop: warning: ", format, args...)
}

// WarnEach prints every string in lists as a warning.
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

// Detail is like [UI.Note] but prints even with --quiet. Use it for details of an error that is
// about to be reported.
func (u *UI) Detail(format string, args ...any) {
	u.say(zerolog.InfoLevel, "riskprop: ", format, args...)
}

// Error writes a command's fatal error to standard error.
func (u *UI) Error(err error) {
	u.say(zerolog.ErrorLevel, "riskprop: error: ", "%v", err)
}

// say writes a line to the main output, or to standard error if prefix is not empty. If u.collected
// or u.log is set, the message goes there instead.
func (u *UI) say(level zerolog.Level, prefix, format string, args ...any) {
	if u.collected != nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		*u.collected = append(*u.collected, fmt.Sprintf(format, args...))
		return
	}
	switch log := u.log.Load(); {
	case log != nil:
		log.WithLevel(level).Msg(strings.TrimSpace(u.Complete(fmt.Sprintf(format, args...))))
	case prefix == "":
		u.print(u.out, layOut(u.Complete(sprintMarked(format, args))+"\n", columns(u.out)))
	default:
		text := u.Complete(fmt.Sprintf(format, args...))
		u.print(u.stderr, wrap(prefix+markBreaks(text)+"\n", columns(u.stderr)))
	}
}

// Text prints text to the main output without appending a newline. Its line breaks are not marked,
// so the caller must pass users' text through [human.Inline] or quote it.
func (u *UI) Text(text string) {
	if !u.muted {
		u.print(u.out, layOut(u.Complete(text), columns(u.out)))
	}
}

// prompt writes text to standard error without wrapping it.
func (u *UI) prompt(text string) { u.print(u.stderr, text) }

// Live reports whether the main output is a terminal that can show a progress line.
func (u *UI) Live() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.isTerminal
}

// SetLive overrides terminal detection, for tests.
func (u *UI) SetLive(live bool) { u.isTerminal = live }

// ClearScreen clears the terminal, if the main output is one.
func (u *UI) ClearScreen() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isTerminal && !u.muted {
		u.write(u.out, "\x1b[H\x1b[2J")
	}
}

// print removes any progress line, and writes the escaped text to w.
func (u *UI) print(w io.Writer, text string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.clear()
	u.write(w, escape(text))
}

// Show replaces the terminal's progress line with the formatted text. It does nothing without a
// terminal, or with --quiet, --json or --json-logs.
func (u *UI) Show(format string, args ...any) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.isTerminal || u.quiet || u.log.Load() != nil {
		return
	}
	u.clear()
	u.write(u.out, elide(human.Inline(escape(fmt.Sprintf(format, args...))), columns(u.out)))
	u.progressShown = true
}

// Bar returns a progress bar for done out of total steps, or "" if total is 0 (unknown).
func Bar(done, total int) string {
	const width = 20
	if total == 0 {
		return ""
	}
	full := width * done / total
	return "[" + strings.Repeat("#", full) + strings.Repeat(".", width-full) + "]"
}

// clear erases the progress line, if any. u.mu must be held.
func (u *UI) clear() {
	if u.progressShown {
		u.write(u.out, "\r\x1b[K")
		u.progressShown = false
	}
}

// JSON writes v to standard output as one JSON object.
func (u *UI) JSON(v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the result: %w", err)
	}
	if runtime.GOOS == "windows" { // PowerShell garbles other characters when it redirects the output
		text = escapeNonASCII(text)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.write(u.stdout, escape(string(text))+"\n")
	return nil
}

// escapeNonASCII returns JSON text that has the same meaning as text, but only ASCII characters.
func escapeNonASCII(text []byte) (ascii []byte) {
	for _, unit := range utf16.Encode(bytes.Runes(text)) {
		if unit < utf8.RuneSelf {
			ascii = append(ascii, byte(unit))
		} else {
			ascii = fmt.Appendf(ascii, `\u%04x`, unit)
		}
	}
	return ascii
}

// Report writes v as JSON if --json was given, and does nothing otherwise.
func (u *UI) Report(v any) error {
	if !u.json.Load() {
		return nil
	}
	return u.JSON(v)
}

// write writes text to w, and cancels the command if standard output fails. Failures on standard
// error are ignored, since they cannot be reported. u.mu must be held.
func (u *UI) write(w io.Writer, text string) {
	if _, err := io.WriteString(w, text); err != nil && w == u.stdout {
		u.stdoutFailed = true
		u.fail(fmt.Errorf("write to standard output: %w", err))
	}
}

// Broken reports whether a write to standard output has failed.
func (u *UI) Broken() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.stdoutFailed
}
