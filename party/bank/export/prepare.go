package export

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"unicode/utf8"

	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
)

// Constants of the protocol between [Prepare] and [Serve]; see the package comment.
const (
	command     = "prepare-export"
	version     = 1
	statusUsage = 2 // child's exit status if it is too old to know the command

	maxMessage  = 8 << 20 // maximum size of a request or reply in bytes
	maxWarnings = 200
	maxText     = 4000 // maximum length of a warning or error in characters
)

// Request asks for an export to be converted into the folder Out/Bank.
type Request struct {
	Bank       string `json:"bank"`
	Month      string `json:"month"`
	Export     string `json:"export"`             // path of the export folder
	Mapping    string `json:"mapping"`            // path of the mapping file
	Invitation string `json:"invitation"`         // path of the invitation file
	Previous   string `json:"previous,omitempty"` // folder with an earlier month's data, for comparison
	Out        string `json:"out"`

	// Progress is called with the percentage completed. Callers of [Prepare] may leave it nil. In
	// the child, [Serve] sets it to a function that forwards progress to the parent.
	Progress func(percent int) `json:"-"`
}

// Reply is the outcome of a [Request]. Warnings and Error may name accounts.
type Reply struct {
	Read     int          `json:"read"`               // number of rows read
	Kept     int          `json:"kept"`               // number of rows included in the output
	Alarms   alarm.List   `json:"alarms,omitempty"`   // anomalies, such as large changes from an earlier month
	Warnings warning.List `json:"warnings,omitempty"` // other problems, and any details that explain Error
	Error    string       `json:"error,omitempty"`    // why the export was rejected
	NotText  bool         `json:"not_text,omitempty"` // a cause of Error is text that is not valid UTF-8
}

// envelope wraps each message. Its format is the same in all protocol versions.
type envelope[T any] struct {
	Version int `json:"version"`
	Percent int `json:"percent,omitempty"` // if set, the message only reports progress
	Body    T   `json:"body,omitempty"`
}

var errVersion = errors.New("unsupported message version")

func send[T any](w io.Writer, body T) error {
	return json.NewEncoder(w).Encode(envelope[T]{Version: version, Body: body})
}

// receive returns the body of the next request or reply. It calls progress, if non-nil, for each
// progress message that arrives first. The percentages must increase.
func receive[T any](r io.Reader, progress func(percent int)) (body T, err error) {
	decoder := json.NewDecoder(io.LimitReader(r, maxMessage))
	for done := 0; ; {
		var message envelope[json.RawMessage]
		switch err := decoder.Decode(&message); {
		case err != nil:
			return body, err
		case message.Version != version:
			return body, errVersion
		case message.Percent == 0:
			err = json.Unmarshal(message.Body, &body)
			return body, err
		case message.Percent <= done || message.Percent > 100:
			return body, errors.New("progress percentage out of order")
		}
		done = message.Percent
		if progress != nil {
			progress(done)
		}
	}
}

// Prepare converts an export in a child process, which is given neither the configuration nor the
// identity. program is the riskprop binary; if empty, it is looked up in PATH. A rejected export is
// reported in [Reply.Error]. A non-nil error means that the child failed or could not run, and does
// not name any account.
func Prepare(ctx context.Context, program string, r Request) (Reply, error) {
	for _, path := range []string{r.Export, r.Mapping, r.Invitation, r.Previous, r.Out} {
		if !utf8.ValidString(path) { // JSON encoding would corrupt the path
			return Reply{}, fmt.Errorf("the path %q is not UTF-8: rename it", path)
		}
	}
	program = cmp.Or(program, "riskprop")
	child := exec.CommandContext(ctx, program, command) // stderr is discarded, since a crash may print bank data
	input, err := child.StdinPipe()                     // kept open so that the child can detect this process exiting
	if err != nil {
		return Reply{}, err
	}
	output, err := child.StdoutPipe()
	if err != nil {
		return Reply{}, err
	}
	if err := child.Start(); err != nil {
		return Reply{}, fmt.Errorf("cannot start riskprop to prepare the export: %w", err)
	}
	// Unblock the read on cancellation. If program is a wrapper script, the process that it started
	// may outlive it and keep the pipe open.
	stop := context.AfterFunc(ctx, func() { _ = output.Close() })
	defer stop()
	_ = send(input, r) // a failed write shows up as a missing reply
	reply, receiveErr := receive[Reply](output, r.Progress)
	_ = input.Close()
	_ = output.Close()
	err = child.Wait()
	switch {
	case ctx.Err() != nil:
		return Reply{}, context.Cause(ctx)
	case errors.Is(receiveErr, errVersion), child.ProcessState.ExitCode() == statusUsage:
		return Reply{}, fmt.Errorf("%s is from a different release than this program: "+
			"install the same release and restart", program)
	case err != nil:
		return Reply{}, fmt.Errorf("%s failed while preparing %s (%w): check that it has enough memory, "+
			"and run riskprop prepare on the export to see the cause", program, r.Export, err)
	case receiveErr != nil, reply.Kept < 0, reply.Kept > reply.Read:
		return Reply{}, fmt.Errorf("%s gave no valid reply: check that it is the riskprop binary", program)
	}
	return reply, nil
}

// Serve is the child's side of [Prepare]: it answers one request by calling convert. If ctx is
// cancelled or the input is closed, as when the parent dies, Serve returns without waiting for
// convert. The caller must then exit the process.
func Serve(ctx context.Context, in io.Reader, out io.Writer, convert func(context.Context, Request) Reply) error {
	request, err := receive[Request](in, nil)
	if err != nil {
		err = fmt.Errorf("invalid version %d request: %w", version, err)
		return errors.Join(err, send(out, Reply{Error: err.Error()}))
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		_, _ = io.Copy(io.Discard, in)
		cancel(errors.New("standard input was closed before the reply"))
	}()
	percentages := make(chan int)
	request.Progress = func(percent int) {
		select {
		case percentages <- min(percent, 100):
		case <-ctx.Done():
		}
	}
	replies := make(chan Reply, 1)
	go func() { replies <- convert(ctx, request) }()
	for done := 0; ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case percent := <-percentages:
			if percent <= done {
				continue
			}
			done = percent
			if err := json.NewEncoder(out).Encode(envelope[*Reply]{Version: version, Percent: done}); err != nil {
				return err
			}
		case reply := <-replies:
			if ctx.Err() == nil { // do not report an interruption as a rejected export
				return send(out, reply.shortened())
			}
		}
	}
	return context.Cause(ctx)
}

// shortened returns r with its warnings and error truncated to fit in a message.
func (r Reply) shortened() Reply {
	all := r.Warnings
	r.Warnings = nil
	if omitted := len(all) - maxWarnings; omitted > 0 { // drop the earliest, since the last ones explain r.Error
		const text = "earlier warnings omitted (run riskprop prepare to see them): %d"
		r.Warnings = warning.List{warning.New(warning.Omitted, text, omitted)}
		all = all[omitted:]
	}
	for _, w := range all {
		r.Warnings = append(r.Warnings, warning.New(w.Kind, "%.*s", maxText, w))
	}
	r.Error = fmt.Sprintf("%.*s", maxText, r.Error)
	return r
}
