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
	// maxProblems is how many problems are shown.
	maxProblems = 20
	// settled is the age from which a head must be in the common stream.
	settled = time.Minute
)

// inspector checks the streams of a log, in the order in which they are saved. It checks that the
// common stream has the heads of the members, and that the parts are there that signed heads list.
// Whether sessions hold is for an audit to say.
type inspector struct {
	ui        *ui.UI
	log       string
	report    *report               // gets the streams and the problems
	rosters   []*schema.Roster      // of all consortiums that have used the log
	common    map[string][32]byte   // digests of the heads in the common stream
	order     *headorder.Order      // of the common stream
	taken     time.Time             // when the common stream was read, by the server's clock
	listed    map[string]schema.Ref // parts that the heads of a member list, and that were not found yet
	unfit     int                   // heads of that member that fit none of the rosters
	ignored   int                   // such heads of all members
	problems  int
	harmless  int      // those of problems that are no reason not to restore a backup
	strangers []string // who has written such heads, and is in none of the rosters
	members   []string // whose streams were inspected
	files     []string // in the folder of a backup
	lost      int      // problems that are missing records
	quiet     bool     // report nothing but problems

	lagging    bool // the common stream is known to lack heads
	disordered bool // the common stream is not in a causal order

	writers   map[string]bool   // members whose streams have heads
	witnesses map[string]string // by member: a head of another one that shows it has taken part
	reached   map[string]int    // by key generation: the last round in which the current member has sent parts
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

// problem reports something that is wrong.
func (x *inspector) problem(format string, args ...any) {
	x.problems++
	if x.problems <= maxProblems {
		x.ui.Warn(format, args...)
		x.report.Problems = append(x.report.Problems, fmt.Sprintf(format, args...))
	}
}

// finish reports the heads that only the common stream has, and fails if anything is damaged. A
// member without streams is new, unless a head says otherwise. Call it once, after the last stream.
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
	for _, roster := range slices.Backward(x.rosters) { // a backup can predate the present roster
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

// conclude says what has come out.
func (x *inspector) conclude(what string) error {
	if err := x.finish(what); err != nil {
		return err
	}
	if len(x.strangers) > 0 {
		return fmt.Errorf("%s was only partly checked: members of an earlier consortium have used it (%s): "+
			"specify its file with --earlier", what, strings.Join(x.strangers, ", "))
	}
	if x.ignored > 0 {
		x.ui.Answer("Apart from that, nothing is missing or changed in %s.", what)
		return nil
	}
	x.ui.Answer("Nothing is missing or changed in %s.", what)
	return nil
}

// inspect checks a stream. read calls a function for each of its records.
func (x *inspector) inspect(stream string, read func(each func(bus.Record) error) (jet.Contents, error)) error {
	check, complete := x.commonHead, func(string) {}
	member, heads := strings.CutPrefix(stream, jet.HeadsStream(x.log, ""))
	if heads {
		x.members = append(x.members, member)
		x.listed = make(map[string]schema.Ref)
		x.reached = make(map[string]int)
		x.unfit = 0
		check, complete = x.head, x.completeHeads
	} else if stream != x.log {
		member = strings.TrimPrefix(stream, jet.PartsStream(x.log, ""))
		check, complete = x.part, x.lostParts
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

// commonHead notes a head of the common stream, which can have one twice.
func (x *inspector) commonHead(r bus.Record) {
	digest := sha256.Sum256(r.Data)
	if first, twice := x.common[r.Subject]; twice && first != digest {
		x.problem("the common stream has two different heads under %s", r.Subject)
	}
	x.common[r.Subject] = digest
	x.order.Add(r)
}

// head checks a head in its member's stream.
func (x *inspector) head(r bus.Record) {
	x.writers[x.members[len(x.members)-1]] = true
	digest, there := x.common[r.Subject]
	delete(x.common, r.Subject)
	switch {
	case there && digest != sha256.Sum256(r.Data):
		x.problem("%s differs from its copy in the common stream", r.Subject)
	case !there && !x.lagging && r.Time.Before(x.taken.Add(-settled)):
		x.lagging = true // one problem, or thousands would hide the others
		x.harmless++
		x.problem("the common stream is missing %s and possibly other heads: riskprop log watch or a restore adds them",
			r.Subject)
	}
	event, err := schema.OpenAny(r.Subject, r.Data, x.rosters)
	if err != nil {
		x.unfit++
		return
	}
	at := event.Slot
	makesKey := at.Proto == schema.Keygen || schema.ProtocolFeatures(event.Head.Protocol).OwnKey
	if event.Head.Abort == nil && makesKey {
		session := schema.Prefix(at.Session, at.Proto)
		x.reached[session] = max(x.reached[session], at.Round)
	}
	for slot, ref := range event.Listed() {
		x.listed[slot.Subject()] = ref
		// Round 0 needs a head of everyone. A session that began during the backup proves nothing.
		if ref.To != schema.All && slot.Round > 0 && (there || r.Time.Before(x.taken)) {
			x.witnesses[ref.To] = r.Subject
		}
	}
}

// completeHeads reports how many heads of a member fit no consortium. Those are no damage: a member
// can write what it likes under its own name, and readers ignore it.
func (x *inspector) completeHeads(member string) {
	if x.unfit > 0 && !x.quiet {
		x.ignored += x.unfit
		x.ui.Warn("ignored %s of %s that cannot be verified for this consortium, along with any listed parts "+
			"(if an earlier consortium has used the log, specify its file with --earlier)",
			human.Count(x.unfit, "head"), member)
		known := func(r *schema.Roster) bool { _, ok := r.Index(member); return ok }
		if !slices.ContainsFunc(x.rosters, known) {
			x.strangers = append(x.strangers, member)
		}
	}
}

// part checks a part, unless no head lists it. Then it counts for nothing, or the head is still to
// come.
func (x *inspector) part(r bus.Record) {
	ref, listed := x.listed[r.Subject]
	delete(x.listed, r.Subject)
	if listed && ref.Verify(r.Data) != nil {
		x.problem("%s does not match what its sender signed", r.Subject)
	}
}

// lostParts reports the parts that are missing. Only the last broadcast in a key generation or
// in protocol 6 may be: its sender can withhold it until it has all heads, and the session can end
// before that.
func (x *inspector) lostParts(member string) {
	for subject, ref := range x.listed {
		slot, _ := schema.ParseSubject(subject) // it was made from a slot
		last, withholds := x.reached[schema.Prefix(slot.Session, slot.Proto)]
		if ref.To != schema.All || !withholds || slot.Round < last {
			x.lost++
			x.problem("%s is missing, although %s signed a head that lists it", subject, member)
		}
	}
}
