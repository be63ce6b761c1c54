package crashtest_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"riskprop/bus/jet"
	"riskprop/party/node"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// crashPoint is the moment just before or after one of a bank's appends or guard file writes.
type crashPoint struct {
	bank    string
	attempt int
	side    string // "before" or "after"
	round   string // kind of round, such as "moduli" or "scores"; "start" before the first round
	write   string // "head", "to-bob", "withdrawal", "watermark" and so on; the second in a round ends in 2
}

func (p crashPoint) String() string {
	return fmt.Sprintf("%s:%d:%s:%s:%s", p.bank, p.attempt, p.side, p.round, p.write)
}

func parseCrashPoint(text string) (p crashPoint, err error) {
	_, err = fmt.Sscan(strings.ReplaceAll(text, ":", " "), &p.bank, &p.attempt, &p.side, &p.round, &p.write)
	return p, err
}

const monthRecord = "monthly.json"

var errKilled = errors.New("killed by the test")

// process represents one start of a bank's program. It sits between the bank and the server, and
// looks at the bank's guard files whenever the bank sends or reports anything.
//
// A killed process is cut off from the server at once. Its goroutines run on until they notice, so
// the caller must then restore the bank's folder from remains.
type process struct {
	net.Conn // the connection to the server
	history  *history
	bank     string
	cancel   context.CancelCauseFunc

	mu      sync.Mutex
	attempt int
	round   string
	counts  map[string]int // writes of each kind in the current round
	guards  folderCopy     // the guard files when they were last looked at
	remains folderCopy     // the bank's folder at the crash; nil while the process is alive
}

// InProcessConn implements nats.InProcessConnProvider.
func (p *process) InProcessConn() (net.Conn, error) { return p, nil }

// Write passes the bank's messages to the server, up to the crash.
func (p *process) Write(data []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !bytes.HasPrefix(data, []byte("PUB $JS.API.DIRECT.GET.")) || bytes.Contains(data, []byte("HPUB ")) {
		p.checkGuards() // a lookup changes nothing, and most messages are lookups
	}
	for rest := data; len(rest) > 0 && p.remains == nil; {
		subject, payload, size := firstMessage(rest)
		write := p.nameAppend(subject, payload)
		if write != "" && p.reach("before", write, nil) {
			break
		}
		if _, err := p.Conn.Write(rest[:size]); err != nil {
			return 0, err
		}
		if write != "" {
			p.reach("after", write, nil)
		}
		rest = rest[size:]
	}
	if p.remains != nil {
		return 0, errKilled
	}
	return len(data), nil
}

// firstMessage returns the subject, payload and total size of the first NATS protocol message in
// data. Only a message with headers, as every append has, gets a subject.
func firstMessage(data []byte) (subject string, payload []byte, size int) {
	line, rest, _ := bytes.Cut(data, []byte("\r\n"))
	words := strings.Fields(string(line))
	size = len(line) + 2
	total, _ := strconv.Atoi(words[len(words)-1]) // a number only in PUB and HPUB
	switch words[0] {
	case "PUB":
		return "", nil, size + total + 2
	case "HPUB":
		headers, _ := strconv.Atoi(words[len(words)-2]) // nats.go always writes a number
		return words[1], rest[headers:total], size + total + 2
	}
	return "", nil, size
}

// nameAppend returns the name of the append that publishes payload, or "" for any other message.
func (p *process) nameAppend(subject string, payload []byte) string {
	if !strings.HasPrefix(subject, jet.HeadsPrefix) && !strings.HasPrefix(subject, jet.PartsPrefix) {
		return ""
	}
	event, err := schema.Open(strings.SplitN(subject, ".", 3)[2], payload, p.history.site.roster)
	if err != nil {
		p.history.t.Errorf("%s wrote an invalid record to %s: %v", p.bank, subject, err)
		return ""
	}
	p.attempt = max(p.attempt, attemptNumber(event.Slot.Session))
	switch {
	case event.Head == nil:
		if p.round == "scores" {
			p.history.recordScores(event.Slot.Session)
		}
		return p.count("to-" + event.Slot.To)
	case event.Head.Month != nil:
		return p.count(string(event.Head.Month.State))
	case event.Head.Abort != nil:
		p.history.delayHeads(p.bank)
		return p.count("withdrawal")
	}
	return p.count("head")
}

// attemptNumber returns the number of the attempt id, or 0 if id is not an attempt.
func attemptNumber(id string) int { return 1 + slices.Index(schema.Attempts(firstAttempt), id) }

func (p *process) count(write string) string {
	p.counts[write]++
	if n := p.counts[write]; n > 1 {
		return write + strconv.Itoa(n)
	}
	return write
}

// checkGuards passes the crash points of the guard files that were written since its last call.
// Nothing was sent in between, so a crash there differs from a crash now only in those files.
func (p *process) checkGuards() {
	if p.remains != nil {
		return
	}
	now := p.history.readGuards(p.bank)
	written := slices.DeleteFunc(slices.Collect(maps.Keys(now)), func(path string) bool {
		return bytes.Equal(now[path].data, p.guards[path].data)
	})
	// If the clock is too coarse to order them, a watermark comes before a record of sent scores.
	slices.SortFunc(written, func(a, b string) int {
		return cmp.Or(now[a].modified.Compare(now[b].modified), strings.Compare(filepath.Ext(b), filepath.Ext(a)))
	})
	for i, path := range written {
		write := strings.TrimPrefix(filepath.Ext(path), ".")
		if filepath.Base(path) == monthRecord {
			write = "record"
		}
		_, id, _ := strings.Cut(strings.TrimSuffix(filepath.Base(path), ".watermark"), schema.Propagate+"-")
		p.attempt = max(p.attempt, attemptNumber(id))
		write = p.count(write)
		if p.reach("before", write, written[i:]) || p.reach("after", write, written[i+1:]) {
			return
		}
	}
	p.guards = now
}

// reach passes a crash point, and reports whether the process was killed there. The files in
// unwritten are then left as they were at the last look.
func (p *process) reach(side, write string, unwritten []string) bool {
	if !p.history.reach(crashPoint{p.bank, p.attempt, side, p.round, write}) {
		return false
	}
	p.remains = copyFolder(p.history.path(p.bank))
	for _, path := range unwritten {
		delete(p.remains, path)
		if old, existed := p.guards[path]; existed {
			p.remains[path] = old
		} else if filepath.Base(path) == monthRecord { // the first record arrives with its folder, by one rename
			maps.DeleteFunc(p.remains, func(other string, _ fileCopy) bool {
				return strings.HasPrefix(other, filepath.Dir(path))
			})
		}
	}
	p.cancel(errKilled)
	_ = p.Conn.Close() // a pipe has nothing to flush
	return true
}

// observe tracks the current round.
func (p *process) observe(e node.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.Kind == node.Began {
		p.checkGuards()
		p.round, _, _ = strings.Cut(e.Name, ".")
		clear(p.counts)
	}
}

// report records a message for the user, unless the process is dead.
func (p *process) report(e riskprop.Event) {
	if e.Kind == riskprop.Activity {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checkGuards()
	if p.remains == nil {
		p.history.recordMessage(p.bank + ": " + e.Text)
	}
}
