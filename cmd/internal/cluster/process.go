package cluster

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Process is a program that can be killed and started again. Its fields must not change while it
// runs. It is safe for concurrent use.
type Process struct {
	Path  string       // of the program
	Args  []string     // with the name of the program
	Env   []string     // added to the environment of this process
	Dir   string       // working directory: made at every start, removed at every end
	Log   string       // file to which all output is appended
	Line  func(string) // called with every line of output; may be nil
	Ended func(error)  // called after a run that was not killed, or if the program cannot be started

	mu   sync.Mutex // held during a start or a kill
	run  *run       // the last one; nil: there was none
	over bool       // there will be no other
}

// run is one run of the program.
type run struct {
	cmd        *exec.Cmd
	start, end time.Time
	claimed    atomic.Bool   // by a kill, or by an end without one: the first counts
	done       chan struct{} // closed after the end, when all lines were passed on
	well       bool          // it ended without a kill, and with status 0
}

// Start starts the program, unless it is running, was stopped, or has ended well.
func (p *Process) Start() {
	if err := p.start(); err != nil {
		p.Ended(fmt.Errorf("start %s: %w", p.Path, err))
	}
}

func (p *Process) start() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.over || (p.run != nil && (p.running() || p.run.well)) {
		return nil
	}
	if err := os.MkdirAll(p.Dir, 0o700); err != nil {
		return err
	}
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return errors.Join(err, log.Close())
	}
	cmd := &exec.Cmd{Path: p.Path, Args: p.Args, Dir: p.Dir, Stdout: writer, Stderr: writer, SysProcAttr: attributes()}
	cmd.Env = append(cmd.Environ(), p.Env...)
	if err := errors.Join(cmd.Start(), writer.Close()); err != nil {
		return errors.Join(err, reader.Close(), log.Close())
	}
	p.run = &run{cmd: cmd, start: time.Now(), done: make(chan struct{})}
	go p.attend(p.run, reader, log)
	return nil
}

// running reports whether the last run has not ended.
func (p *Process) running() bool {
	select {
	case <-p.run.done:
		return false
	default:
		return true
	}
}

// failure returns the error that a line reports, as text or as JSON, or nothing.
func failure(line string) string {
	if text, found := strings.CutPrefix(line, "riskprop: error: "); found {
		return text
	}
	var entry struct{ Level, Message string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Level != "error" {
		return ""
	}
	return entry.Message
}

// attend follows a run to its end.
func (p *Process) attend(r *run, output io.ReadCloser, log *os.File) {
	var reason string
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		_, _ = fmt.Fprintln(log, lines.Text()) // a log that cannot be written does not matter
		reason = cmp.Or(failure(lines.Text()), reason)
		if p.Line != nil {
			p.Line(lines.Text())
		}
	}
	_, _ = io.Copy(log, output) // what follows a line that is too long for the scanner
	_, _ = output.Close(), log.Close()
	err := r.cmd.Wait()
	r.end = time.Now()
	_ = os.RemoveAll(p.Dir) // the next start makes it, or returns the error
	killed := !r.claimed.CompareAndSwap(false, true)
	r.well = err == nil && !killed
	close(r.done)
	if killed {
		return
	}
	if err != nil && reason != "" {
		err = fmt.Errorf("%s (%w)", reason, err)
	}
	p.Ended(err)
}

// Kill ends the program with SIGKILL and reports whether it was running.
func (p *Process) Kill() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.run == nil || !p.run.claimed.CompareAndSwap(false, true) {
		return false
	}
	_ = p.run.cmd.Process.Kill() // fails if it has just ended
	<-p.run.done
	return true
}

// Freeze stops the program for some time without ending it, as a machine does that is overloaded.
// It reports whether the program was running.
func (p *Process) Freeze(wait func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.run == nil || p.run.cmd.Process.Signal(freeze) != nil {
		return false
	}
	wait()
	_ = p.run.cmd.Process.Signal(thaw) // fails if it was killed meanwhile
	return true
}

// Stop kills the program for good.
func (p *Process) Stop() {
	p.mu.Lock()
	p.over = true
	p.mu.Unlock()
	p.Kill()
}

// Elapsed returns the duration of the last run. It must have ended.
func (p *Process) Elapsed() time.Duration { return p.run.end.Sub(p.run.start) }

// State returns how the last run has ended, and what it has used. It must have ended.
func (p *Process) State() *os.ProcessState { return p.run.cmd.ProcessState }
