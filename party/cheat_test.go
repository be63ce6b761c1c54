package party_test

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

// outcome is what the honest parties must report about a cheat. If the error is public, all find it
// themselves. Otherwise only one party can see it, and the others have its abort.
type outcome struct {
	culprit string // the member that is blamed; empty if it is not known
	victim  string // the only member that can see it; empty if all can
	want    string // part of the text
	told    string // part of the abort's reason, if that is another text
	is      error  // wrapped, where nobody is named
}

// cheat is one row of a table: a member that sends something wrong, well signed.
type cheat struct {
	name   string
	covers string // the error that finds it: package, function and number, from 1; see TestEveryErrorHasARow
	alter  map[string]alteration
	outcome
}

// runToEnd runs all machines in turn until none can go on. Then those that have stopped with an
// error append their abort, as package node does, and the others read on. It returns the error of
// each machine.
func runToEnd(t *testing.T, log *partytest.Log, machines []*party.Machine, isCheat []bool) []error {
	t.Helper()
	readers, errs := make([]*partytest.Reader, len(machines)), make([]error, len(machines))
	for i, m := range machines {
		readers[i] = partytest.NewReader(log, m)
		defer readers[i].Close()
	}
	runAll(readers, isCheat, errs)
	for i, m := range machines {
		if effect, due := m.AbortFor(errs[i]); due && !errors.Is(errs[i], errLost) {
			if err := log.Append(effect); err != nil {
				t.Fatal(err)
			}
		}
	}
	runAll(readers, isCheat, errs)
	for i, m := range machines { // a party that has its scores all the same finds the abort in its report
		if done, ok := m.Round().(*propagate.Done); ok && errs[i] == nil && done.Report.Left != nil {
			errs[i] = done.Report.Left[0]
		}
	}
	return errs
}

// runAll steps all readers that have not stopped until none has anything to do.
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

// errLost is the error of a cheat whose machine cannot handle its own messages.
var errLost = errors.New("the machine of a cheat has failed")

// step does one operation. The machine of a cheat may panic, since it takes its own messages for
// honest ones.
func step(r *partytest.Reader, cheats bool) (stepped bool, err error) {
	if cheats {
		defer func() {
			if recover() != nil {
				err = errLost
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
			c.checkFinder(t, who, err)
		} else {
			c.checkTold(t, who, err)
		}
	}
}

// checkFinder checks the error of a party that has found the cheat itself.
func (c cheat) checkFinder(t *testing.T, who string, err error) {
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

// checkTold checks the error of a party that has only the abort of the victim.
func (c cheat) checkTold(t *testing.T, who string, err error) {
	t.Helper()
	want := c.want
	if c.told != "" {
		want = c.told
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

// altering changes the chunks of one round to one recipient.
func altering(round string, to int, change func([]byte) []byte) alteration {
	return func(name string, chunk party.Chunk) party.Chunk {
		if name == round && chunk.To == to {
			chunk.Data = change(chunk.Data)
		}
		return chunk
	}
}

// by returns a table's entry for a single cheat.
func by(name string, alter alteration) map[string]alteration {
	return map[string]alteration{name: alter}
}

// setFirst replaces the first element by x.
func setFirst(width int, x *big.Int) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := append([]byte{}, data...)
		x.FillBytes(changed[:width])
		return changed
	}
}

// mapFirst changes the first element.
func mapFirst(width int, change func(*big.Int) *big.Int) func([]byte) []byte {
	return func(data []byte) []byte { return setFirst(width, change(new(big.Int).SetBytes(data[:width])))(data) }
}

// mapAll changes every element.
func mapAll(width int, change func(*big.Int) *big.Int) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := make([]byte, len(data))
		for at := 0; at < len(data); at += width {
			change(new(big.Int).SetBytes(data[at : at+width])).FillBytes(changed[at : at+width])
		}
		return changed
	}
}

// fill replaces every byte by b.
func fill(b byte) func([]byte) []byte {
	return func(data []byte) []byte {
		changed := make([]byte, len(data))
		for i := range changed {
			changed[i] = b
		}
		return changed
	}
}

// shorter removes the last element.
func shorter(width int) func([]byte) []byte {
	return func(data []byte) []byte { return data[:len(data)-width] }
}

// longer repeats the first element at the end.
func longer(width int) func([]byte) []byte {
	return func(data []byte) []byte { return append(append([]byte{}, data...), data[:width]...) }
}

// nothing leaves the message out.
func nothing([]byte) []byte { return nil }
