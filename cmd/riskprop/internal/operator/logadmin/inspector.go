package logadmin

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party/human"
	"riskprop/schema"
)

const (
	// maxProblems limits the number of problems reported.
	maxProblems = 20
	// settleTime is the time allowed for a head to reach the common stream.
	settleTime = time.Minute
)

// inspector checks that the common stream contains the members' heads, and that the parts listed by
// signed heads are intact. It expects the common stream first, then each member's heads and parts.
// Verifying sessions is left to an audit.
type inspector struct {
	ui      *ui.UI
	log     string
	report  *report          // receives stream sizes and problems
	rosters []*schema.Roster // rosters of the current and earlier consortia
	// common maps subjects to the hashes of heads in the common stream. An entry is removed when
	// the head is found in its member's stream.
	common         map[string][32]byte
	order          *headorder.Order      // checks the common stream's causal order
	taken          time.Time             // when the common stream was read, by the server's clock
	listed         map[string]schema.Ref // parts listed by the current member's heads but not yet seen
	unverified     int                   // number of the current member's heads that fail verification
	ignored        int                   // total number of unverifiable heads reported in warnings
	problems       int
	harmless       int      // number of problems that a restore repairs
	unknownWriters []string // authors of unverifiable heads who are not in any roster
	members        []string // members inspected so far
	files          []string // file names in the backup folder
	lost           int      // number of problems caused by missing records
	quiet          bool     // print only problems

	lagging    bool // the common stream is known to be missing heads
	disordered bool // the common stream violates causal order

	writers   map[string]bool   // members whose streams have heads
	witnesses map[string]string // maps a member to the subject of a head that proves it took part
	// lastRound maps each session that generates a key to the current member's latest round,
	// ignoring aborts.
	lastRound map[string]int
}

func newInspector(u *ui.UI, r *report, rosters []*schema.Roster) *inspector {
	return &inspector{
		ui:        u,
		log:       r.Log,
		report:    r,
		rosters:   rosters,
		common:    make(map[string][32]byte),
		order:     headorder.New(rosters...),
		writers:   make(map[string]bool),
		witnesses: make(map[string]string),
	}
}

// problem counts a problem. The first maxProblems problems are also reported.
func (x *inspector) problem(format string, args ...any) {
	x.problems++
	if x.problems <= maxProblems {
		x.ui.Warn(format, args...)
		x.report.Problems = append(x.report.Problems, fmt.Sprintf(format, args...))
	}
}

// finish runs the checks that span streams, and returns an error if the inspection found any
// problem. A member without streams is assumed to be new unless a head proves otherwise. Call
// finish once, after the last stream.
func (x *inspector) finish(what string) error {
	for _, subject := range slices.Sorted(maps.Keys(x.common)) {
		x.lost++
		x.problem("the stream of %s is missing %s, which is in the common stream",
			strings.Split(subject, ".")[5], subject)
	}
	for _, name := range slices.Sorted(maps.Keys(x.witnesses)) {
		if !x.writers[name] {
			x.lost++
			x.problem("all heads of %s are missing, although %s shows that it has taken part", name, x.witnesses[name])
		}
	}
	if err := x.order.Check(); err != nil {
		x.harmless++
		x.problem("%v", err)
		x.disordered = true
	}
	if x.problems > 0 {
		return fmt.Errorf("%w: %s in %s", ErrDamaged, human.Count(x.problems, "problem"), what)
	}
	var absent []string
	for _, roster := range slices.Backward(x.rosters) { // a backup can predate the current roster
		absent = slices.DeleteFunc(slices.Clone(roster.Names()), func(name string) bool {
			return slices.Contains(x.members, name)
		})
		if len(absent) == 0 {
			return nil
		}
	}
	for _, name := range absent {
		if file := (savedStream{Name: jet.HeadsStream(x.log, name)}).file(); slices.Contains(x.files, file) {
			return fmt.Errorf("%s has the file %s, but %s does not list it: use another backup",
				what, file, manifestFile)
		}
	}
	if len(x.members) == 0 {
		return fmt.Errorf("%w: %s has no streams of any member", ErrDamaged, what)
	}
	x.ui.Warn("%s has no streams of %s, and no sign that it ever had: riskprop log create adds new members",
		what, strings.Join(absent, ", "))
	return nil
}

// conclude calls finish and prints the verdict if the check passed.
func (x *inspector) conclude(what string) error {
	if err := x.finish(what); err != nil {
		return err
	}
	if len(x.unknownWriters) > 0 {
		return fmt.Errorf("%s was only partly checked: members of an earlier consortium have used it (%s): "+
			"specify its file with --earlier", what, strings.Join(x.unknownWriters, ", "))
	}
	if x.ignored > 0 {
		x.ui.Answer("Apart from that, nothing is missing or changed in %s.", what)
		return nil
	}
	x.ui.Answer("Nothing is missing or changed in %s.", what)
	return nil
}

// inspect checks one stream. read must pass every record of the stream to its callback.
func (x *inspector) inspect(stream string, read func(each func(bus.Record) error) (jet.Contents, error)) error {
	check, complete := x.commonHead, func(string) {}
	member, heads := strings.CutPrefix(stream, jet.HeadsStream(x.log, ""))
	if heads {
		x.members = append(x.members, member)
		x.listed = make(map[string]schema.Ref)
		x.lastRound = make(map[string]int)
		x.unverified = 0
		check, complete = x.checkHead, x.completeHeads
	} else if stream != x.log {
		member = strings.TrimPrefix(stream, jet.PartsStream(x.log, ""))
		check, complete = x.checkPart, x.lostParts
	}
	contents, err := read(func(r bus.Record) error {
		check(r)
		return nil
	})
	if err != nil {
		return err
	}
	if stream == x.log {
		x.taken = contents.Taken
	}
	complete(member)
	x.report.Streams = append(x.report.Streams, streamSize{stream, contents.Messages, contents.Bytes})
	if !x.quiet {
		x.ui.Say("%-*s %s, %s", len(x.report.Log)+16, stream,
			human.Count(int(contents.Messages), "message"), human.Size(contents.Bytes))
	}
	return nil
}

// commonHead records a head from the common stream. Identical duplicates are allowed.
func (x *inspector) commonHead(r bus.Record) {
	digest := sha256.Sum256(r.Data)
	if first, twice := x.common[r.Subject]; twice && first != digest {
		x.problem("the common stream has two different heads under %s", r.Subject)
	}
	x.common[r.Subject] = digest
	x.order.Add(r)
}

// checkHead checks a head from the current member's stream.
func (x *inspector) checkHead(r bus.Record) {
	x.writers[x.members[len(x.members)-1]] = true
	digest, there := x.common[r.Subject]
	delete(x.common, r.Subject)
	switch {
	case there && digest != sha256.Sum256(r.Data):
		x.problem("%s differs from its copy in the common stream", r.Subject)
	case !there && !x.lagging && r.Time.Before(x.taken.Add(-settleTime)):
		x.lagging = true // report once, so that repeats do not hide other problems
		x.harmless++
		x.problem("the common stream is missing %s and possibly other heads: riskprop log watch or a restore adds them",
			r.Subject)
	}
	event, err := schema.OpenAny(r.Subject, r.Data, x.rosters)
	if err != nil {
		x.unverified++
		return
	}
	at := event.Slot
	makesKey := at.Proto == schema.Keygen || schema.ProtocolFeatures(event.Head.Protocol).OwnKey
	if event.Head.Abort == nil && makesKey {
		session := schema.Prefix(at.Session, at.Proto)
		x.lastRound[session] = max(x.lastRound[session], at.Round)
	}
	for slot, ref := range event.Listed() {
		x.listed[slot.Subject()] = ref
		// Round 0 completes only when every member has written a head. So if a later round has a
		// part for ref.To, that member must have written a head. Ignore heads written after the
		// common stream was read: their session may have begun after ref.To's stream was read.
		if ref.To != schema.All && slot.Round > 0 && (there || r.Time.Before(x.taken)) {
			x.witnesses[ref.To] = r.Subject
		}
	}
}

// completeHeads warns if any of the member's heads failed verification. Such heads are not damage:
// a member can write anything under its own name, and readers ignore invalid records.
func (x *inspector) completeHeads(member string) {
	if x.unverified > 0 && !x.quiet {
		x.ignored += x.unverified
		x.ui.Warn("ignored %s of %s that cannot be verified for this consortium, along with any listed parts "+
			"(if an earlier consortium has used the log, specify its file with --earlier)",
			human.Count(x.unverified, "head"), member)
		known := func(r *schema.Roster) bool { _, ok := r.Index(member); return ok }
		if !slices.ContainsFunc(x.rosters, known) {
			x.unknownWriters = append(x.unknownWriters, member)
		}
	}
}

// checkPart verifies a part against the head that lists it. An unlisted part is skipped: either it
// has no effect or its head has not arrived yet.
func (x *inspector) checkPart(r bus.Record) {
	ref, listed := x.listed[r.Subject]
	delete(x.listed, r.Subject)
	if listed && ref.Verify(r.Data) != nil {
		x.problem("%s does not match what its sender signed", r.Subject)
	}
}

// lostParts reports missing parts that the member's heads list. In a session that generates a key,
// it allows the broadcast of the member's latest round to be missing. A sender can withhold that
// broadcast until all heads arrive, and the session may end first.
func (x *inspector) lostParts(member string) {
	for subject, ref := range x.listed {
		slot, _ := schema.ParseSubject(subject) // cannot fail: subject came from Slot.Subject
		last, withholds := x.lastRound[schema.Prefix(slot.Session, slot.Proto)]
		if ref.To != schema.All || !withholds || slot.Round < last {
			x.lost++
			x.problem("%s is missing, although %s signed a head that lists it", subject, member)
		}
	}
}
