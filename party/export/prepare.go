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
)

// The contract between [Prepare] and [Serve], which docs/formats.md describes.
const (
	command     = "prepare-export"
	version     = 1
	statusUsage = 2 // of a release without the command

	maxMessage  = 8 << 20 // bytes of a request or a reply
	maxWarnings = 200
	maxText     = 4000 // characters of a warning or an error
)

// Request asks for an export to be converted into the folder Out/Bank.
type Request struct {
	Bank       string `json:"bank"`
	Month      string `json:"month"`
	Export     string `json:"export"`             // folder
	Mapping    string `json:"mapping"`            // file
	Invitation string `json:"invitation"`         // file
	Previous   string `json:"previous,omitempty"` // data of an earlier month, to compare with
	Out        string `json:"out"`

	// Progress is told what percentage of the work is done. It is optional for [Prepare], and [Serve]
	// sets it.
	Progress func(percent int) `json:"-"`
}

// Reply is the outcome of a [Request]. Warnings and Error may name accounts.
type Reply struct {
	Read     int      `json:"read"`               // rows
	Kept     int      `json:"kept"`               // rows that count
	Alarms   []string `json:"alarms,omitempty"`   // large changes from the earlier month
	Warnings []string `json:"warnings,omitempty"` // with the problems that Error sums up, without the alarms
	Error    string   `json:"error,omitempty"`    // why the export is refused
}

// envelope is the same in all versions of the contract.
type envelope[T any] struct {
	Version int `json:"version"`
	Percent int `json:"percent,omitempty"` // if set, the message only reports progress
	Body    T   `json:"body,omitempty"`
}

var errVersion = errors.New("unsupported message version")

func send[T any](w io.Writer, body T) error {
	return json.NewEncoder(w).Encode(envelope[T]{Version: version, Body: body})
}

// receive returns the body of the next message that has one. Percentages before it must rise, and go
// to progress unless that is nil.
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
// identity. program is the riskprop binary; the default is that on the PATH. An export that is
// refused gives [Reply.Error]. An error means that the child has failed, and names no account.
func Prepare(ctx context.Context, program string, r Request) (Reply, error) {
	for _, path := range []string{r.Export, r.Mapping, r.Invitation, r.Previous, r.Out} {
		if !utf8.ValidString(path) { // JSON would alter it
			return Reply{}, fmt.Errorf("the path %q is not UTF-8: rename it", path)
		}
	}
	program = cmp.Or(program, "riskprop")
	child := exec.CommandContext(ctx, program, command) // standard error is dropped: a crash may quote data
	input, err := child.StdinPipe()                     // open until the child or this process ends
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
	stop := context.AfterFunc(ctx, func() { _ = output.Close() }) // a wrapper's child outlives the kill
	defer stop()
	_ = send(input, r) // a child that does not read gives no reply
	reply, unread := receive[Reply](output, r.Progress)
	_ = input.Close()
	_ = output.Close()
	err = child.Wait()
	switch {
	case ctx.Err() != nil:
		return Reply{}, context.Cause(ctx)
	case errors.Is(unread, errVersion), child.ProcessState.ExitCode() == statusUsage:
		return Reply{}, fmt.Errorf("%s is from a different release than this program: "+
			"install the same release and restart", program)
	case err != nil:
		return Reply{}, fmt.Errorf("%s failed while preparing %s (%w): check that it has enough memory, "+
			"and run riskprop prepare on the export to see the cause", program, r.Export, err)
	case unread != nil, reply.Kept < 0, reply.Kept > reply.Read:
		return Reply{}, fmt.Errorf("%s gave no valid reply: check that it is the riskprop binary", program)
	}
	return reply, nil
}

// Serve is the child's side of [Prepare]: it answers one request with convert. If ctx or the input
// ends, as when the parent dies, it returns without waiting for convert, and the process must exit.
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
			if ctx.Err() == nil { // an interruption is no fault of the export
				return send(out, reply.shortened())
			}
		}
	}
	return context.Cause(ctx)
}

// shortened returns a reply that fits into a message.
func (r Reply) shortened() Reply {
	all := r.Warnings
	r.Warnings = nil
	if omitted := len(all) - maxWarnings; omitted > 0 { // the problems come last
		r.Warnings = []string{fmt.Sprintf("earlier warnings omitted (run riskprop prepare to see them): %d", omitted)}
		all = all[omitted:]
	}
	for _, warning := range all {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%.*s", maxText, warning))
	}
	r.Error = fmt.Sprintf("%.*s", maxText, r.Error)
	return r
}
