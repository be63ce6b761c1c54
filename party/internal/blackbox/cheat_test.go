package blackbox_test

import (
	"errors"
	"math/big"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// outcome is the error that honest parties must report when a member cheats. Either all of them
// detect the cheating, or only the victim does and the others learn of it from the victim's abort.
type outcome struct {
	culprit     string // member to be blamed; empty if none can be identified
	victim      string // only member that can detect the cheating; empty if all can
	want        string // expected substring of the error message
	abortReason string // expected substring of the abort reason; defaults to want
	is          error  // sentinel that the error must wrap, if non-nil
}

// cheat is a test case in which members send invalid but correctly signed messages.
type cheat struct {
	name  string
	alter map[string]alteration
	outcome
}

// runToEnd runs machines until none can make progress. Failed machines then publish their aborts,
// as in package node, and the rest resume reading. It returns each machine's error.
func runToEnd(t *testing.T, log *partytest.Log, machines []*party.Machine, isCheat []bool) []error {
	t.Helper()
	readers, errs := make([]*partytest.Reader, len(machines)), make([]error, len(machines))
	for i, m := range machines {
		readers[i] = partytest.NewReader(log, m)
		defer readers[i].Close()
	}
	runAll(readers, isCheat, errs)
	for i, m := range machines {
		if effect, due := m.AbortFor(errs[i]); due && !errors.Is(errs[i], errCheaterPanicked) {
			if err := log.Append(effect); err != nil {
				t.Fatal(err)
			}
		}
	}
	runAll(readers, isCheat, errs)
	// A party that finished despite a member leaving has the error in its report.
	for i, m := range machines {
		if done, ok := m.Round().(*propagate.Done); ok && errs[i] == nil && done.Report.Left != nil {
			errs[i] = done.Report.Left[0]
		}
	}
	return errs
}

// runAll steps readers until each is idle or has failed, and records their errors in errs.
func runAll(readers []*partytest.Reader, isCheat []bool, errs []error) {
	for moved := true; moved; {
		moved = false
		for i, r := range readers {
			for errs[i] == nil {
				stepped, err := step(r, isCheat[i])
				if errs[i] = err; err != nil || !stepped {
					break
				}
				moved = true
			}
		}
	}
}

// errCheaterPanicked indicates that a cheating member's machine panicked on its own altered
// messages.
var errCheaterPanicked = errors.New("the machine of a cheat has failed")

// step calls r.Step. If cheats is set, it recovers from panics, because a machine assumes that its
// own messages are valid.
func step(r *partytest.Reader, cheats bool) (stepped bool, err error) {
	if cheats {
		defer func() {
			if recover() != nil {
				err = errCheaterPanicked
			}
		}()
	}
	return r.Step()
}

// cheats reports for each member whether it alters its messages. The last entry is for the auditor.
func (c cheat) cheats(names []string) []bool {
	cheats := make([]bool, len(names)+1)
	for i, name := range names {
		_, cheats[i] = c.alter[name]
	}
	return cheats
}

// check compares the errors of the honest parties and the auditor with the expected outcome.
func (c cheat) check(t *testing.T, names []string, errs []error) {
	t.Helper()
	for i, err := range errs {
		who := "the auditor"
		if i < len(names) {
			who = names[i]
		}
		if _, cheats := c.alter[who]; cheats && who != c.victim {
			continue
		}
		if c.victim == "" || c.victim == who {
			c.checkDetected(t, who, err)
		} else {
			c.checkNotified(t, who, err)
		}
	}
}

// checkDetected checks the error of a party that detected the cheating itself.
func (c cheat) checkDetected(t *testing.T, who string, err error) {
	t.Helper()
	var blame *party.Blame
	var aborted *party.Aborted
	if err == nil || !strings.Contains(err.Error(), c.want) || errors.As(err, &aborted) {
		t.Errorf("%s: %v, want %q", who, err, c.want)
		return
	}
	named := errors.As(err, &blame)
	switch {
	case c.is != nil && !errors.Is(err, c.is):
		t.Errorf("%s: %v is not %v", who, err, c.is)
	case c.culprit == "" && named:
		t.Errorf("%s: %v, nobody should be blamed", who, err)
	case c.culprit == "":
	case !named || blame.Party != c.culprit || blame.Slot.From != c.culprit:
		t.Errorf("%s: %v, want %s blamed", who, err, c.culprit)
	case errors.Is(err, schema.ErrUntrusted):
		t.Errorf("%s: %v is noise, but %s has signed it", who, err, c.culprit)
	case blame.Private != (c.victim != ""):
		t.Errorf("%s: %v, private: %t", who, err, blame.Private)
	case !strings.HasPrefix(err.Error(), c.culprit+" broke the protocol in "+blame.Slot.Subject()):
		t.Errorf("%s: %v does not say who and where", who, err)
	}
}

// checkNotified checks the error of a party that learned of the cheating from the victim's abort.
func (c cheat) checkNotified(t *testing.T, who string, err error) {
	t.Helper()
	want := c.want
	if c.abortReason != "" {
		want = c.abortReason
	}
	var aborted *party.Aborted
	if !errors.As(err, &aborted) || aborted.By != c.victim || aborted.Culprit != c.culprit ||
		!strings.Contains(aborted.Reason, want) {
		t.Errorf("%s: %v, want an abort of %s that blames %q for %q", who, err, c.victim, c.culprit, want)
		return
	}
	if text := err.Error(); !strings.HasPrefix(text, c.victim+" aborted the session") || !strings.Contains(text, c.culprit) {
		t.Errorf("%s: %v does not name the members", who, err)
	}
}

// altering returns an alteration that applies change to the chunks for the given round and
// recipient.
func altering(round string, to int, change func([]byte) []byte) alteration {
	return func(name string, chunk party.Chunk) party.Chunk {
		if name == round && chunk.To == to {
			chunk.Data = change(chunk.Data)
		}
		return chunk
	}
}

// by returns a cheat.alter map in which only the named member cheats.
func by(name string, alter alteration) map[string]alteration {
	return map[string]alteration{name: alter}
}

// setFirst returns a function that replaces a chunk's first element with x.
func setFirst(width int, x *big.Int) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := append([]byte{}, data...)
		x.FillBytes(changed[:width])
		return changed
	}
}

// mapFirst returns a function that applies change to a chunk's first element.
func mapFirst(width int, change func(*big.Int) *big.Int) func([]byte) []byte {
	return func(data []byte) []byte { return setFirst(width, change(new(big.Int).SetBytes(data[:width])))(data) }
}

// mapAll returns a function that applies change to every element of a chunk.
func mapAll(width int, change func(*big.Int) *big.Int) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := make([]byte, len(data))
		for at := 0; at < len(data); at += width {
			change(new(big.Int).SetBytes(data[at : at+width])).FillBytes(changed[at : at+width])
		}
		return changed
	}
}

// fill returns a function that replaces every byte of a chunk with b.
func fill(b byte) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := make([]byte, len(data))
		for i := range changed {
			changed[i] = b
		}
		return changed
	}
}

// shorter returns a function that drops a chunk's last element.
func shorter(width int) func([]byte) []byte {
	return func(data []byte) []byte { return data[:len(data)-width] }
}

// longer returns a function that extends a chunk with a copy of its first element.
func longer(width int) func([]byte) []byte {
	return func(data []byte) []byte { return append(append([]byte{}, data...), data[:width]...) }
}

// omitMessage discards a chunk's data, so that no message is sent.
func omitMessage([]byte) []byte { return nil }
