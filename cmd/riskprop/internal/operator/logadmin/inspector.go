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
	order          *headorder.Order // checks the common stream's causal order
	taken          time.Time        // when the common stream was read, by the server's clock
	parts          *partCheck
	unverified     int // number of the current member's heads that fail verification
	ignored        int // number of records that warnings have reported
	problems       int
	harmless       int      // number of problems that a restore repairs
	unknownWriters []string // authors of unverifiable heads who are not in any roster
	members        []string // members inspected so far
	files          []string // file names in the backup folder
	lost           int      // number of problems caused by missing records
	quiet          bool     // print only problems

	lagging  bool  // the common stream is known to be missing heads
	disorder error // how the common stream violates causal order, or nil

	writers map[string]bool // members whose streams have heads
	// witnesses[member][sender] is the subject of a head in which sender attests that member took
	// part.
	witnesses map[string]map[string]string
}

func newInspector(u *ui.UI, r *report, rosters []*schema.Roster) *inspector {
	return &inspector{
		ui:        u,
		log:       r.Log,
		report:    r,
		rosters:   rosters,
		common:    make(map[string][32]byte),
		order:     headorder.New(rosters...),
		parts:     newPartCheck(),
		writers:   make(map[string]bool),
		witnesses: make(map[string]map[string]string),
	}
}

// problem counts a problem. The first maxProblems problems are also reported.
func (x *inspector) problem(format string, args ...any) {
	x.problems++
	if x.problems <= maxProblems {
		x.ui.Warn(format, args...)
		x.report.Problems = append(x.report.Problems, x.ui.Complete(fmt.Sprintf(format, args...)))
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
		switch heads := slices.Sorted(maps.Values(x.witnesses[name])); {
		case x.writers[name]:
		case len(heads) > 1:
			x.lost++
			x.problem("all heads of %s are missing, although %s shows that it has taken part", name, heads[0])
		default: // one member can sign anything
			x.ignored++
			x.ui.Warn("%s has no heads, although %s lists a part for it; no other member confirms that it has "+
				"taken part", name, heads[0])
		}
	}
	x.judgeParts()
	if x.disorder != nil {
		x.harmless++
		x.problem("%v", x.disorder)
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
		x.parts.beginMember()
		x.unverified = 0
		check, complete = x.checkHead, x.completeHeads
	} else if stream != x.log {
		member = strings.TrimPrefix(stream, jet.PartsStream(x.log, ""))
		check, complete = x.parts.checkPart, x.parts.endMember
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
		x.disorder = x.order.Check() // now, before checkHead adds the heads that the stream is missing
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
	x.parts.addHead(event)
	// A head written after the common stream was read is no evidence: it may depend on records that
	// were written after their own streams were read.
	if !there && !r.Time.Before(x.taken) {
		return
	}
	x.order.Add(r)
	for slot := range event.Listed() {
		// Round 0 completes only when every member has written a head. So if a later round has a
		// part for a member, that member must have written a head.
		if slot.To == schema.All || slot.Round == 0 {
			continue
		}
		if x.witnesses[slot.To] == nil {
			x.witnesses[slot.To] = make(map[string]string)
		}
		x.witnesses[slot.To][slot.From] = r.Subject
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

// judgeParts reports the listed parts that are missing or changed. A part is damage only if
// something other than its sender's word shows that it was stored. The others cause one warning for
// each sender.
func (x *inspector) judgeParts() {
	if len(x.parts.faulty) == 0 {
		return
	}
	receipts := x.order.Receipts()
	unconfirmed := make(map[string][]string) // subjects, by sender
	for _, subject := range slices.Sorted(maps.Keys(x.parts.faulty)) {
		part := x.parts.faulty[subject]
		slot, _ := schema.ParseSubject(subject) // cannot fail: subject came from Slot.Subject
		// An honest sender may be withholding the part, so another member's receipt can be false.
		confirmed := part.saved || (!part.withheld && receipts.Confirm(part.head, slot))
		switch {
		case confirmed && part.changed:
			x.problem("%s does not match what its sender signed", subject)
		case confirmed:
			x.lost++
			x.problem("%s is missing, although %s signed a head that lists it", subject, slot.From)
		case !part.withheld:
			unconfirmed[slot.From] = append(unconfirmed[slot.From], subject)
		}
	}
	for _, sender := range slices.Sorted(maps.Keys(unconfirmed)) {
		subjects := unconfirmed[sender]
		x.ignored += len(subjects)
		x.ui.Warn("ignored %s that %s has signed but the log does not hold, such as %s: "+
			"no other member is known to have read them, so they may never have been stored",
			human.Count(len(subjects), "part"), sender, subjects[0])
	}
}
