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
	Path  string       // path of the executable
	Args  []string     // arguments, starting with the program name
	Env   []string     // variables to add to the inherited environment
	Dir   string       // working directory; created before each run and removed afterwards
	Log   string       // file to which all output is appended
	Line  func(string) // called with each line of output until one exceeds 64 KiB; may be nil
	Ended func(error)  // called when the program exits or fails to start, unless Kill or Stop ended it

	mu      sync.Mutex // held while starting, killing or freezing the program
	run     *run       // most recent run; nil before the first start
	stopped bool       // set by Stop to prevent further runs
}

// run holds the state of one execution of the program.
type run struct {
	cmd        *exec.Cmd
	start, end time.Time
	claimed    atomic.Bool   // whether Kill or monitor has handled the exit; if Kill was first, the run was killed
	done       chan struct{} // closed once the program has exited and all output is handled
	succeeded  bool          // exited with status 0 and was not killed
}

// Start starts the program, unless it is running, has already succeeded, or Stop has been called.
func (p *Process) Start() {
	if err := p.start(); err != nil {
		p.Ended(fmt.Errorf("start %s: %w", p.Path, err))
	}
}

func (p *Process) start() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped || (p.run != nil && (p.running() || p.run.succeeded)) {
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
	go p.monitor(p.run, reader, log)
	return nil
}

// running reports whether the most recent run is still in progress.
func (p *Process) running() bool {
	select {
	case <-p.run.done:
		return false
	default:
		return true
	}
}

// errorMessage extracts the error message from a text or JSON output line. It returns "" for other
// lines.
func errorMessage(line string) string {
	if text, found := strings.CutPrefix(line, "riskprop: error: "); found {
		return text
	}
	var entry struct{ Level, Message string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Level != "error" {
		return ""
	}
	return entry.Message
}

// monitor forwards r's output to log and p.Line, and waits for r to exit. It then calls p.Ended,
// unless Kill ended the run.
func (p *Process) monitor(r *run, output io.ReadCloser, log *os.File) {
	var reason string
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		_, _ = fmt.Fprintln(log, lines.Text()) // logging is best effort
		reason = cmp.Or(errorMessage(lines.Text()), reason)
		if p.Line != nil {
			p.Line(lines.Text())
		}
	}
	_, _ = io.Copy(log, output) // drain the remaining output if a line was too long for the scanner
	_, _ = output.Close(), log.Close()
	err := r.cmd.Wait()
	r.end = time.Now()
	_ = os.RemoveAll(p.Dir) // best effort; the next start recreates the folder or reports an error
	killed := !r.claimed.CompareAndSwap(false, true)
	r.succeeded = err == nil && !killed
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
	_ = p.run.cmd.Process.Kill() // fails harmlessly if the process has just exited
	<-p.run.done
	return true
}

// Freeze simulates an overloaded machine: it suspends the program, calls wait, and resumes the
// program. It reports whether the program was suspended.
func (p *Process) Freeze(wait func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.run == nil || p.run.cmd.Process.Signal(freeze) != nil {
		return false
	}
	wait()
	_ = p.run.cmd.Process.Signal(thaw) // fails harmlessly if the process was killed while suspended
	return true
}

// Stop kills the program and prevents it from being restarted.
func (p *Process) Stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
	p.Kill()
}

// Elapsed returns the duration of the most recent run, which must have ended.
func (p *Process) Elapsed() time.Duration { return p.run.end.Sub(p.run.start) }

// State returns the exit status and resource usage of the most recent run, which must have ended.
func (p *Process) State() *os.ProcessState { return p.run.cmd.ProcessState }
