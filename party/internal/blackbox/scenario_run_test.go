package blackbox_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

func shortDigest(digest [32]byte) string { return fmt.Sprintf("%x", digest[:3]) }

func formatSize(bytes int) string {
	if bytes < 1000 {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f kB", float64(bytes)/1000)
}

// process returns the running process of the named party, and fails the test if there is none.
func (s *scenario) process(t *testing.T, d *datadriven.TestData, name string) *process {
	at := slices.IndexFunc(s.processes, func(p *process) bool { return p.name == name })
	if at < 0 {
		d.Fatalf(t, "%s is not up", name)
	}
	return s.processes[at]
}

// stepProcess performs the next operation of p and reports whether one was pending.
func (s *scenario) stepProcess(t *testing.T, p *process) bool {
	s.names[p.Machine.Number()] = p.Machine.Name()
	if p.ended {
		return false
	}
	stepped, err := p.Step()
	if err != nil {
		s.showHeads(t, p.log)
		s.printf("  %-8s stops: %v\n", p.name, err)
		s.end(t, p, err)
	}
	s.names[p.Machine.Number()] = p.Machine.Name()
	return stepped
}

// end marks p as stopped by err. Like package node, it publishes an abort if the other parties need
// to know about the error.
func (s *scenario) end(t *testing.T, p *process, err error) {
	p.ended = true
	if abort, due := p.Machine.AbortFor(err); due && !errors.Is(err, partytest.ErrTaken) {
		if err := p.log.Append(abort); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *scenario) step(t *testing.T, d *datadriven.TestData) {
	p := s.process(t, d, positionalArgs(d)[0])
	p.Fault = func(step partytest.Step) error {
		if slot, err := schema.ParseSubject(step.Subject); err == nil && step.After {
			verb := map[partytest.Op]string{partytest.Append: "writes", partytest.Fetch: "fetches",
				partytest.Fold: "reads"}[step.Op]
			part := "head"
			if slot.Part != schema.HeadPart {
				part = fmt.Sprintf("part %d", slot.Part)
			}
			s.printf("  %-8s %s %s of %s to %s, round %d\n", p.name, verb, part, slot.From, slot.To, slot.Round)
		}
		return nil
	}
	for range intArg(t, d, "n", 1) {
		if !s.stepProcess(t, p) {
			s.printf("  %-8s has nothing to do\n", p.name)
			break
		}
	}
	p.Fault = nil
	p.log.shown = len(p.log.Heads)
}

func (s *scenario) run(t *testing.T, d *datadriven.TestData) {
	crashParty, crashRound := stringArg(d, "crash", ""), stringArg(d, "in", "")
	for moved := true; moved; {
		moved = false
		for _, p := range slices.Clone(s.processes) {
			for !(p.name == crashParty && p.Machine.Name() == crashRound) && s.stepProcess(t, p) {
				moved = true
			}
			s.showHeads(t, p.log)
		}
	}
	if crashParty != "" {
		s.stop(s.process(t, d, crashParty))
	}
	for _, p := range s.processes {
		s.printf("%s\n", s.status(p))
	}
}

// showHeads prints the heads of log that have not been printed yet, grouped by round.
func (s *scenario) showHeads(t *testing.T, log *shownLog) {
	t.Helper()
	for ; log.shown < len(log.Heads); log.shown++ {
		subject := log.Heads[log.shown]
		event, err := log.Event(subject)
		if err != nil {
			s.printf("  noise    %s\n", subject)
			continue
		}
		if event.Slot.Round != log.round && event.Head.Kind != schema.Vote {
			log.round = event.Slot.Round
			where := ""
			if len(s.logs) > 1 {
				where = " on " + log.name
			}
			s.printf("%s%s, history %s\n", strings.TrimSpace(fmt.Sprintf("round %d %s", log.round, s.names[log.round])),
				where, shortDigest(event.Head.Transcript))
		}
		s.printf("  %-8s %s\n", event.Slot.From, describeHead(event.Head, s.roster))
	}
}

// describeHead formats head. Consecutive recipients whose messages have the same size are listed
// together.
func describeHead(head *schema.Head, roster *schema.Roster) string {
	if head.Kind == schema.Vote && head.Absent == nil {
		return "votes"
	} else if head.Kind == schema.Vote {
		return "votes to go on without " + strings.Join(head.Absent, ", ")
	}
	if head.Abort != nil {
		if head.Abort.Culprit == "" {
			return "leaves: " + head.Abort.Reason
		}
		return fmt.Sprintf("leaves, blaming %s: %s", head.Abort.Culprit, head.Abort.Reason)
	}
	var recipients, amounts []string
	for _, to := range append([]string{schema.All}, roster.Names()...) {
		refs := head.For(to)
		if len(refs) == 0 {
			continue
		}
		bytes := 0
		for _, ref := range refs {
			bytes += int(ref.Size)
		}
		parts := "1 part"
		if len(refs) > 1 {
			parts = fmt.Sprintf("%d parts", len(refs))
		}
		amount := parts + ", " + formatSize(bytes)
		if last := len(amounts) - 1; last >= 0 && amounts[last] == amount {
			recipients[last] += ", " + to
			continue
		}
		recipients, amounts = append(recipients, to), append(amounts, amount)
	}
	if recipients == nil {
		return "says nothing"
	}
	var texts []string
	for i := range recipients {
		texts = append(texts, fmt.Sprintf("to %s: %s", recipients[i], amounts[i]))
	}
	return "says " + strings.Join(texts, "; ")
}

// status describes the state of a process.
func (s *scenario) status(p *process) string {
	m := p.Machine
	noise := ""
	if p.Noise() > 0 {
		noise = fmt.Sprintf(", has passed over %d records of noise", p.Noise())
	}
	switch {
	case p.ended:
		return p.name + ": has stopped" + noise
	case !m.Done():
		return fmt.Sprintf("%s: in round %d (%s), waits for %s%s", p.name, m.Number(), m.Name(),
			strings.Join(m.Waiting(), ", "), noise)
	}
	return fmt.Sprintf("%s: done, %s%s", p.name, describeResult(m.Round()), noise)
}

// describeResult formats the result of a session.
func describeResult(final party.Round) string {
	switch done := final.(type) {
	case *keygen.Done:
		share := sha256.Sum256(done.Share.Bytes())
		return fmt.Sprintf("key %s, share %s, %d attempts, %d candidates, %d tested", shortDigest(done.ID), shortDigest(share),
			done.Stats.Attempts, done.Stats.Candidates, done.Stats.Tested)
	case *propagate.Done:
		var texts []string
		for _, score := range done.Scores {
			texts = append(texts, fmt.Sprintf("%s %.6f -> %.6f", score.ID, score.Initial, score.Final))
		}
		for _, peer := range done.Report.Peers {
			texts = append(texts, fmt.Sprintf("%s: %s", peer.Peer, peer))
		}
		if unchecked := done.Report.Excluded; unchecked != nil {
			texts = append(texts, "without the shares of "+strings.Join(unchecked, ", "))
		}
		return strings.Join(texts, "; ")
	}
	return "?"
}

func (s *scenario) crash(t *testing.T, d *datadriven.TestData) {
	for _, name := range positionalArgs(d) {
		s.stop(s.process(t, d, name))
	}
}

// stop simulates a crash by closing p and removing it from the scenario.
func (s *scenario) stop(p *process) {
	p.Close()
	s.processes = slices.DeleteFunc(s.processes, func(other *process) bool { return other == p })
	s.printf("%s is gone, in round %d (%s)\n", p.name, p.Machine.Number(), p.Machine.Name())
}

func (s *scenario) settle(t *testing.T, d *datadriven.TestData) {
	for _, name := range positionalArgs(d) {
		p := s.process(t, d, name)
		waiting := strings.Join(p.Machine.Waiting(), ", ")
		did, err := p.Settle()
		if err != nil {
			d.Fatalf(t, "%v", err)
		}
		text := "%s does not wait for %s any more\n"
		if !did {
			text = "%s waits for %s all the same\n"
		}
		s.printf(text, name, waiting)
	}
}

func (s *scenario) leave(t *testing.T, d *datadriven.TestData) {
	p := s.process(t, d, positionalArgs(d)[0])
	s.end(t, p, &party.Refusal{Reason: stringArg(d, "reason", ""), Err: errTest})
	p.Close()
}

func (s *scenario) noise(t *testing.T, d *datadriven.TestData) {
	log, data := s.logs[0], []byte("garbage")
	to := stringArg(d, "to", "")
	if from := stringArg(d, "from", ""); from != "" {
		data = log.Records[from]
	} else {
		to = positionalArgs(d)[0]
	}
	if err := log.Put(to, data); err != nil {
		s.printf("%v\n", err)
	}
}

func (s *scenario) log(t *testing.T, d *datadriven.TestData) {
	s.logs[0].name = "west"
	s.logs = append(s.logs, &shownLog{Log: replaytest.NewLog(t, s.roster, s.keyLog), name: positionalArgs(d)[0], round: -1})
}

// relay copies to each of the two logs the records that only the other has, as a malicious server
// would to hide that they have diverged.
func (s *scenario) relay(_ *testing.T, _ *datadriven.TestData) {
	for i, from := range s.logs {
		to, copied, differ := s.logs[1-i], 0, 0
		for _, subject := range from.Order {
			switch stored, there := to.Records[subject]; {
			case there && string(stored) != string(from.Records[subject]):
				differ++
			case !there:
				copied++
				_ = to.Put(subject, from.Records[subject]) // cannot fail because the subject is unused
			}
		}
		s.printf("%d records from %s to %s, %d differ\n", copied, from.name, to.name, differ)
	}
}

func (s *scenario) show(_ *testing.T, _ *datadriven.TestData) {
	for _, log := range s.logs {
		h, bytes := sha256.New(), 0
		for _, subject := range slices.Sorted(slices.Values(log.Order)) {
			digest := schema.Digest(subject, log.Records[subject])
			h.Write(digest[:])
			bytes += len(log.Records[subject])
		}
		s.printf("%s: %d records, %s, digest %s\n", log.name, len(log.Order), formatSize(bytes), shortDigest([32]byte(h.Sum(nil))))
	}
}
