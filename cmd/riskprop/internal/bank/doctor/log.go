package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/schema"
)

// logCheck checks the log for a member or the auditor. A member writes a test record, the probe, in
// a new session.
type logCheck struct {
	*checker
	log    bus.Log
	rights func(context.Context) (rights, error)
	leaf   bool        // the connected server may be a leaf node; see [jet.MayForward]
	slot   schema.Slot // address of the test record on the log
	data   []byte      // the test record, a signed note; nil for the auditor, who signs nothing

	members       []string        // members that must have streams on this log
	before, after time.Time       // local times before writing the probe and after reading it back
	probe         bus.Record      // the probe as read back from the log
	peers         map[string]peer // last known setup of each other member, keyed by name
	latest        []bus.Record    // most recent heads on the log
	receipts      headorder.Receipts
}

// peer describes another member's setup, as inferred from its latest round 0 head.
type peer struct {
	at       time.Time
	software string // self-reported riskprop version
	mismatch string // how the peer's consortium differs from ours; empty if no difference was seen
}

// rights describes the permissions that a server grants; see jet.Rights.
type rights interface {
	MayWrite(subject string) bool
	MayRead(subject string) bool
}

// checkLog checks the log through the given servers, which have already accepted the party's login.
func (c *checker) checkLog(ctx context.Context, servers []string) {
	credentials, err := client.Credentials(c.party, c.id)
	if err != nil {
		c.fail("log", "fix the configuration", "%v", err)
		return
	}
	connection, err := jet.Dial(ctx, servers, credentials, c.logError)
	if err != nil {
		c.report("log", readServerLog, err)
		return
	}
	defer connection.Close()
	if c.id.Role == config.Operator {
		c.checkStreams(ctx, connection)
		return
	}
	chosen := c.chooseLog()
	log, err := c.openLog(ctx, connection)
	if err != nil {
		c.report("log", readServerLog, err)
		return
	}
	if !c.checkOwner(ctx, log.Log) || c.isPending(ctx, log.Log, chosen) {
		return
	}
	l, err := newLogCheck(c, log, func(ctx context.Context) (rights, error) { return log.Rights(ctx) })
	if err != nil {
		c.fail("log", "check that the identity and the consortium file are from the same version of riskprop",
			"%v", err)
		return
	}
	l.leaf = jet.MayForward(connection)
	l.members = slices.DeleteFunc(l.members, func(name string) bool { return !slices.Contains(chosen.Members, name) })
	failed := c.Failed
	l.checkAll(ctx)
	if c.Failed == failed {
		c.checkLine(ctx, log)
		l.checkLatest(ctx)
	}
	if c.Failed == failed && c.id.Role == config.Member {
		c.checkLastMonth(ctx, log.Log)
		c.checkSessions(ctx, log.reader)
		c.checkGuardFiles(ctx, log.reader)
		c.checkForgotten(ctx, log.reader)
	}
	if log.reader.Unreplicated() {
		c.warn("log", "ask the operator to run riskprop log create, which replicates the log to the other servers",
			"the log is on a single server of the cluster: if its disk fails, the log is lost")
	}
}

// checkOwner returns false if log belongs to another consortium. An unresponsive log is left for
// later checks to diagnose.
func (c *checker) checkOwner(ctx context.Context, log *jet.Log) bool {
	err := log.CheckOwner(ctx)
	foreign := errors.Is(err, jet.ErrOtherOwner)
	if foreign || errors.Is(err, jet.ErrTwoOwners) {
		c.report("log", readServerLog, err)
	}
	return !foreign
}

// newLogCheck returns a logCheck, with a signed probe if the party is a member.
func newLogCheck(c *checker, log bus.Log, getRights func(context.Context) (rights, error)) (*logCheck, error) {
	session := client.NoteSession()
	l := &logCheck{
		checker: c,
		log:     log,
		rights:  getRights,
		members: c.roster.Names(),
		slot:    client.NoteSlot(session, c.id.Name),
		peers:   make(map[string]peer),
	}
	if c.id.Role != config.Member {
		return l, nil
	}
	var err error
	probe := schema.Note{Topic: schema.NoteProbe, Digest: c.consortium.Fingerprint()}
	l.slot, l.data, err = client.TypedNote(c.id, c.roster, session, probe)
	return l, err
}

// checkAll runs the log checks. It confirms that the log is readable before writing the test
// record.
func (l *logCheck) checkAll(ctx context.Context) {
	if !l.checkAnswers(ctx) || !l.readHeads(ctx, false) {
		return
	}
	// A shared NATS account has no per-party permissions. checkServers has already warned about
	// that.
	if !l.party.SharedAccount {
		l.checkRights(ctx)
	}
	if l.id.Role == config.Member && l.checkPublish(ctx) && l.readHeads(ctx, true) {
		l.checkRead(ctx)
		l.checkSkew()
	}
	l.checkPeers()
}

// remedyFor returns the remedy for err, the failure of a request to the log. usual applies unless
// the request was denied.
func (l *logCheck) remedyFor(err error, usual string) string {
	denied := errors.Is(err, jet.ErrDenied)
	switch {
	case denied && (l.party.SharedAccount || l.leaf): // server-config did not write these permissions
		return "ask the server's administrator to allow that subject (docs/nats.md#subjects)"
	case denied:
		return l.reconfigureAdvice()
	case l.leaf && !errors.Is(err, jet.ErrDamaged):
		return usual + "; behind a leaf node, check its link and its mapping to the hub (docs/nats.md#leaf-nodes)"
	}
	return usual
}

func (c *checker) reconfigureAdvice() string {
	return reconfigure + " from the current " + c.consortiumSource()
}

// checkAnswers reports whether every member's streams respond, by requesting a nonexistent record
// from each.
func (l *logCheck) checkAnswers(ctx context.Context) bool {
	const remedy = "check the log name in the configuration, " +
		"and ask the operator whether the servers are running and the log exists (riskprop log create)"
	for _, name := range l.members {
		head := client.NoteSlot(l.slot.Session, name)
		part := head
		part.Part = 0
		if l.id.Role == config.Member {
			part.To = l.id.Name
		}
		streams := []string{jet.HeadsStream(l.party.Log, name), jet.PartsStream(l.party.Log, name)}
		for i, slot := range []schema.Slot{head, part} {
			if _, err := l.log.Get(ctx, slot.Subject()); !errors.Is(err, bus.ErrNone) {
				cause := fmt.Sprint(err)
				// Shorten the error from package jet, which would repeat the finding and the
				// remedy.
				if errors.Is(err, jet.ErrNoResponse) {
					cause = "the server is up, but the stream is missing or unavailable"
				}
				l.fail("log", l.remedyFor(err, remedy),
					"the log %s does not respond (stream %s): %s", l.party.Log, streams[i], cause)
				return false
			}
		}
	}
	l.ok("log", "the log %s responds; only the operator can check its settings", l.party.Log)
	return true
}

// readHeads reads all heads on the log and reports whether it succeeded. If awaitProbe is set, it
// waits until the test record from checkPublish appears. Otherwise it checks the order of the heads
// and sets l.latest and l.receipts.
func (l *logCheck) readHeads(ctx context.Context, awaitProbe bool) bool {
	errCaughtUp := errors.New("everything on the log has been read")
	order := headorder.New(l.roster)
	err := l.log.Tail(ctx, 0, bus.Heads, func(record bus.Record) error {
		if bus.Match(schema.FirstHeads, record.Subject) {
			l.observe(record)
		}
		if !awaitProbe {
			order.Add(record)
			l.latest = append(l.latest[max(0, len(l.latest)+1-latestHeads):], record)
		}
		return nil
	}, func() error {
		if awaitProbe && l.probe.Seq == 0 {
			return nil // keep waiting, since a replica may be lagging
		}
		return errCaughtUp
	})
	if errors.Is(err, errCaughtUp) {
		if !awaitProbe {
			l.receipts = order.Receipts()
		}
		if err := order.Check(); err != nil {
			l.fail("order", "ask the operator to run riskprop log check, which explains how to repair it", "%v", err)
		}
		return true
	}
	remedy := "ask the operator to check that the servers are up, and to run riskprop log create"
	switch {
	case errors.Is(err, jet.ErrDamaged):
		remedy = findDamage
	case awaitProbe:
		remedy = "ask the operator to run riskprop doctor, and to keep riskprop log watch running"
	}
	l.fail("read", l.remedyFor(err, remedy), "cannot read the heads on the log: %v", err)
	return false
}

// skewWarning is the clock skew above which checkSkew warns.
const skewWarning = 2 * time.Second

// observe handles a head from round 0. It saves this invocation's test record in l.probe, and uses
// other members' heads to update l.peers.
func (l *logCheck) observe(record bus.Record) {
	slot, err := schema.ParseSubject(record.Subject)
	if err != nil || !slices.Contains(l.roster.Names(), slot.From) {
		return
	}
	event, err := schema.Open(record.Subject, record.Data, l.roster)
	switch {
	case record.Subject == l.slot.Subject() && err == nil:
		// Read the local clock now rather than when Append returns. The probe gets its timestamp
		// when it is copied to the stream that all parties read, which may be seconds later.
		l.probe, l.after = record, l.now()
	case slot.From == l.id.Name:
	case err != nil:
		l.peers[slot.From] = peer{record.Time, human.Unknown,
			"wrote to the log with consortium members or keys that differ from " + l.party.Consortium}
	default:
		l.peers[slot.From] = peer{record.Time, event.Head.Software, l.describeMismatch(event.Head)}
	}
}

// describeMismatch returns a message if head is a peer's test record and carries a different
// consortium fingerprint from ours. Otherwise it returns "".
func (l *logCheck) describeMismatch(head *schema.Head) string {
	if head.Note == nil || head.Note.Topic != schema.NoteProbe || head.Note.Digest == l.consortium.Fingerprint() {
		return ""
	}
	return "has different members or keys"
}

// others returns the names of the other members.
func (l *logCheck) others() []string {
	return slices.DeleteFunc(l.roster.Names(), func(name string) bool { return name == l.id.Name })
}

// checkRights checks that the server permits this party neither to write under another member's
// name, nor to read a message between two other members.
func (l *logCheck) checkRights(ctx context.Context) {
	rights, err := l.rights(ctx)
	if err != nil {
		l.warn("rights", "try again", "cannot determine the permissions of %s: %v", l.id.Name, err)
		return
	}
	others := l.others()
	inbox := schema.Slot{Session: l.slot.Session, Proto: schema.Keygen, To: others[0], From: others[1]}
	writes := rights.MayWrite(client.NoteSlot(l.slot.Session, others[0]).Subject())
	reads := rights.MayRead(inbox.Subject())
	switch {
	case l.leaf && (writes || reads):
		l.unknown("rights", "cannot check the permissions of %s: a leaf node does not report its hub's", l.id.Name)
	case writes:
		l.fail("rights", reconfigure+": until then one member can block another",
			"the server lets %s write under the name of %s", l.id.Name, others[0])
	case reads:
		l.fail("rights", reconfigure+": messages are sealed, but until then others can see their sizes and times",
			"the server lets %s read what %s sends to %s", l.id.Name, others[1], others[0])
	default:
		l.ok("rights", "%s can neither write under another name, nor read what others send to each other", l.id.Name)
	}
}

// checkPublish writes the test record and then a dummy message part, and reports whether the log
// accepted both. Heads and parts are stored in separate streams, so one write can succeed while the
// other fails.
func (l *logCheck) checkPublish(ctx context.Context) bool {
	l.before = l.now()
	err := l.log.Append(ctx, l.slot.Subject(), l.data)
	if err == nil {
		part := schema.Slot{Session: l.slot.Session, Proto: l.slot.Proto, To: "probe", From: l.slot.From}
		err = l.log.Append(ctx, part.Subject(), []byte(schema.NoteProbe))
	}
	if err != nil {
		l.report("publish", l.remedyFor(err, l.reconfigureAdvice()+", and to check that the disk is not full"), err)
		return false
	}
	l.ok("publish", "the log accepted the record %s", l.slot.Subject())
	return true
}

// checkRead checks that the log returns the test record unchanged. It compares l.data with l.probe
// and with a copy fetched by subject.
func (l *logCheck) checkRead(ctx context.Context) {
	data, err := l.log.Get(ctx, l.slot.Subject())
	if err == nil && (string(data) != string(l.data) || string(l.probe.Data) != string(l.data)) {
		err = errors.New("the record read from the log differs from the one written")
	}
	if err != nil {
		l.fail("read", "ask the operator to check the disks and logs of the servers", "%v", err)
		return
	}
	l.ok("read", "read the record back, both by subject and among the heads of all sessions")
}

// checkSkew compares the local clock with the log's timestamp on the probe.
func (l *logCheck) checkSkew() {
	at := l.probe.Time
	if at.IsZero() {
		l.unknown("skew", "the log does not report its time")
		return
	}
	skew, detail := client.CompareClocks(l.before, at, l.after)
	skew = skew.Abs()
	const remedy = "set the system clock, preferably with NTP; if it is correct, tell the operator: " +
		"deadlines depend on both clocks"
	switch {
	case skew > client.MaxSkew:
		l.fail("skew", remedy, "%s", detail)
	case skew > skewWarning:
		l.warn("skew", remedy, "%s", detail)
	default:
		l.ok("skew", "the system clock and the log's clock agree to within %s",
			human.Duration((skew + l.after.Sub(l.before)).Seconds()))
	}
}

// checkPeers reports when each other member last wrote a head in round 0, for example by starting a
// session or running doctor. It warns if a member has a different consortium or riskprop version.
func (l *logCheck) checkPeers() {
	if len(l.peers) == 0 && logspec.Several(l.party, l.now()) {
		l.ok("peers", "no other member has written to this period's log yet")
		return
	}
	if len(l.peers) == 0 {
		l.warn("peers", "run this again after another member has run riskprop doctor; if one already has, "+
			"check that you both have the same fingerprint, servers and log name",
			"no other member has written to this log")
		return
	}
	var seen, versions []string
	for _, name := range l.others() {
		p, found := l.peers[name]
		if !found {
			seen = append(seen, name+" never")
			continue
		}
		ago := "at an unknown time"
		if !p.at.IsZero() {
			ago = human.Duration(max(0, l.now().Sub(p.at).Seconds())) + " ago"
		}
		seen = append(seen, fmt.Sprintf("%s %s (riskprop %s)", name, ago, p.software))
		if p.mismatch != "" {
			l.warn("peers", "compare the fingerprint above by phone: one of you may have an outdated file",
				"%s %s", name, p.mismatch)
		} else if p.software != config.Build() {
			versions = append(versions, name)
		}
	}
	detail := "last seen: " + strings.Join(seen, ", ")
	if len(versions) > 0 {
		l.warn("peers", "agree on one version, and upgrade between sessions", "%s; this is riskprop %s",
			detail, config.Build())
		return
	}
	l.ok("peers", "%s", detail)
}
