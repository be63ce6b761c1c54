package serverconf_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// waitTimeout is how long a test waits for an event before failing.
const waitTimeout = 30 * time.Second

// victims holds the clients of the honest members, alice and charlie. Alice has received a private
// record, still has empty slots, and continuously reads charlie's heads.
type victims struct {
	site           *servertest.Site
	alice, charlie *jet.Log
	records        chan bus.Record
	done           chan error
	written        int // number of heads charlie has written, each with one part for alice
}

// secret is the data of the records that only alice may read.
const secret = "for alice's eyes"

// freeSlots returns the slots that alice has yet to fill: a head, a broadcast part, and parts
// addressed to bob and to herself.
func freeSlots() []string {
	return []string{head("alice", 1), part("alice", "all", 1), part("alice", "bob", 1), part("alice", "alice", 1)}
}

// natsSubject maps a record's subject to the NATS subject under which it is stored.
func natsSubject(record string) string {
	if bus.Match(bus.Heads, record) {
		return jet.HeadsPrefix + servertest.Stream + "." + record
	}
	return jet.PartsPrefix + servertest.Stream + "." + record
}

// newVictims starts a server and connects alice and charlie. The server's configuration is modified
// first by widenings and then by edit, if non-nil.
func newVictims(t *testing.T, tls bool, edit func(string) string, widenings ...widening) *victims {
	t.Helper()
	v := &victims{
		site:    servertest.New(t, 1, tls, "alice", "bob", "charlie"),
		records: make(chan bus.Record, 10000),
		done:    make(chan error, 1),
	}
	v.site.Edit = func(text string) string {
		for _, w := range widenings {
			text = w.apply(t, v.site.Credentials("bob").NKey)(text)
		}
		if edit != nil {
			text = edit(text)
		}
		return text
	}
	if len(widenings) == 0 && edit == nil {
		v.site.Edit = nil
	}
	v.site.StartAll(t)
	v.alice, v.charlie = v.site.Open(t, "alice"), v.site.Open(t, "charlie")
	mustAppend(t, v.alice, head("alice", 0))
	go func() {
		v.done <- v.alice.Tail(t.Context(), 0, "risk.s.keygen.*.all.charlie.head",
			func(r bus.Record) error { v.records <- r; return nil }, func() error { return nil })
	}()
	if err := v.checkUnharmed(t); err != nil {
		t.Fatal(err)
	}
	return v
}

// checkUnharmed verifies that alice's free slots are still empty and that she receives a new head
// and a new private part from charlie.
func (v *victims) checkUnharmed(t *testing.T) error {
	for _, slot := range freeSlots() {
		if data, err := v.alice.Get(t.Context(), slot); !errors.Is(err, bus.ErrNone) {
			return fmt.Errorf("alice's slot %s is taken: %q, %v", slot, data, err)
		}
	}
	v.written++
	if err := v.charlie.Append(t.Context(), part("charlie", "alice", v.written), []byte(secret)); err != nil {
		return err
	}
	subject := head("charlie", v.written)
	if err := v.charlie.Append(t.Context(), subject, []byte(subject)); err != nil {
		return err
	}
	select {
	case r := <-v.records:
		if r.Subject != subject || string(r.Data) != subject {
			return fmt.Errorf("alice read %s %q, want %s", r.Subject, r.Data, subject)
		}
	case err := <-v.done:
		return fmt.Errorf("alice's Tail ended: %w", err)
	case <-time.After(waitTimeout):
		return errors.New("alice does not receive the record")
	}
	return v.checkSecrets(t, v.alice, v.written)
}

// checkSecrets verifies that alice can read charlie's private parts numbered first through
// v.written.
func (v *victims) checkSecrets(t *testing.T, alice *jet.Log, first int) error {
	for i := first; i <= v.written; i++ {
		if data, err := alice.Get(t.Context(), part("charlie", "alice", i)); err != nil || string(data) != secret {
			return fmt.Errorf("alice's private record is %q, %v", data, err)
		}
	}
	return nil
}

// finish restarts the server, and checks that alice can fill her slots and that no record was lost.
func (v *victims) finish(t *testing.T) error {
	v.site.Servers[0].Shutdown()
	v.site.Start(t, 0)
	log := v.site.Open(t, "alice")
	for _, slot := range freeSlots() {
		if err := log.Append(t.Context(), slot, []byte(slot)); err != nil {
			return fmt.Errorf("alice cannot fill her slot: %w", err)
		}
		if data, err := log.Get(t.Context(), slot); err != nil || string(data) != slot {
			return fmt.Errorf("alice's slot holds %q, %v", data, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	next := map[string]int{"alice": 0, "charlie": 1} // next expected round, by writer
	errAll := errors.New("all heads")
	err := log.Tail(ctx, 0, bus.Heads, func(r bus.Record) error {
		writer := strings.Split(r.Subject, ".")[5]
		if writer == "bob" {
			return nil
		}
		if r.Subject != head(writer, next[writer]) || string(r.Data) != r.Subject {
			return fmt.Errorf("%s %q", r.Subject, r.Data)
		}
		if next[writer]++; next["alice"] == 2 && next["charlie"] == v.written+1 {
			return errAll
		}
		return nil
	}, func() error { return nil })
	if err != errAll {
		return fmt.Errorf("alice reads up to %v of %d: %w", next, v.written, err)
	}
	return v.checkSecrets(t, log, 1)
}

// attacker is the malicious member bob, who uses a raw NATS client.
type attacker struct {
	nc    *nats.Conn
	in    chan *nats.Msg // receives the replies sent to subjects under inbox
	inbox string
	sent  int // number of attacks so far
}

// dialBob opens a raw NATS connection with bob's credentials.
func dialBob(t testing.TB, s *servertest.Site, options ...nats.Option) *nats.Conn {
	t.Helper()
	c := s.Credentials("bob")
	options = append([]nats.Option{
		nats.Nkey(c.NKey, c.Sign),
		nats.CustomInboxPrefix("_INBOX_bob"),
		nats.MaxReconnects(-1),
		nats.ReconnectWait(10 * time.Millisecond),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), // attacker.send checks LastError instead
	}, options...)
	if s.CA != nil {
		options = append(options, nats.RootCAs(s.Config.CA))
	}
	nc, err := nats.Connect(strings.Join(s.URLs(), ","), options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

func newAttacker(t *testing.T, s *servertest.Site) *attacker {
	t.Helper()
	a := &attacker{in: make(chan *nats.Msg, 10000), nc: dialBob(t, s)}
	a.inbox = a.nc.NewInbox()
	if _, err := a.nc.ChanSubscribe(a.inbox+".*", a.in); err != nil {
		t.Fatal(err)
	}
	return a
}

// attack describes one malicious publication or subscription by bob.
type attack struct {
	name    string
	subject string // subject to publish or subscribe to
	reply   string // reply subject; if empty, bob's inbox
	header  nats.Header
	body    string
	listen  bool // bob subscribes instead of publishing
	legal   bool // the server may permit the attack, but it must do no harm
}

// send performs attack x and reports whether the server rejected it as a permission violation. If
// x.listen is set, heard is the resulting subscription.
func (a *attacker) send(x attack) (heard *nats.Subscription, violation bool, err error) {
	before := a.nc.LastError()
	a.sent++
	reply := x.reply
	if reply == "" {
		reply = fmt.Sprint(a.inbox, ".", a.sent)
	}
	if x.listen {
		heard, err = a.nc.SubscribeSync(x.subject)
	} else {
		err = a.nc.PublishMsg(&nats.Msg{Subject: x.subject, Reply: reply, Header: x.header, Data: []byte(x.body)})
	}
	if err == nil {
		err = a.nc.FlushTimeout(waitTimeout) // the server reports a violation before it answers the flush
	}
	return heard, a.nc.LastError() != before, err
}

// carryOut performs attack x and returns an error if it disrupts the victims or gives bob data that
// he must not see. If wantDenied is set, the server must also report a permission violation, unless
// x.legal is set.
func (a *attacker) carryOut(t *testing.T, x attack, v *victims, wantDenied bool) error {
	heard, violation, err := a.send(x)
	if err != nil {
		return err
	}
	if wantDenied && !x.legal && !violation {
		return errors.New("the server permits this")
	}
	answers, err := a.answers(!violation && x.reply == "" && !x.listen)
	if err != nil {
		return err
	}
	for _, m := range answers {
		refused := (len(m.Data) == 0 && m.Header.Get("Status") == "503") || bytes.Contains(m.Data, []byte(`"error":`))
		if bytes.Contains(m.Data, []byte(secret)) || (!x.legal && !refused) {
			return fmt.Errorf("bob got %s", formatAnswers(answers))
		}
	}
	// A request with no subscriber gets a "no responders" reply, so silence means that it was
	// delivered. JetStream API subjects are exempt, because the server always subscribes to them in
	// bob's own account.
	delivered := !x.legal && !violation && !x.listen && x.reply == "" && len(answers) == 0
	if delivered && !strings.HasPrefix(x.subject, jet.DefaultAPIPrefix) {
		return errors.New("somebody listens")
	}
	if err := v.checkUnharmed(t); err != nil || !x.listen {
		return err
	}
	defer heard.Unsubscribe() // fails if the subscription was not permitted
	for m, err := heard.NextMsg(0); err == nil; m, err = heard.NextMsg(0) {
		if bytes.Contains(m.Data, []byte(secret)) || strings.Contains(x.subject, "alice") {
			return fmt.Errorf("bob heard %s %q", m.Subject, m.Data)
		}
	}
	return nil
}

// answers collects the replies to the latest attack. As a barrier, it appends a record to each of
// bob's two streams and reads his inbox until both are acknowledged. If expected is set and no
// reply has arrived, it waits up to 50 ms more. Any later reply is attributed to the next attack.
func (a *attacker) answers(expected bool) (answers []*nats.Msg, err error) {
	last := fmt.Sprint(a.inbox, ".", a.sent, "-last")
	for _, record := range []string{head("bob", 10000+a.sent), part("bob", "charlie", 10000+a.sent)} {
		if err := a.nc.PublishRequest(natsSubject(record), last, []byte("x")); err != nil {
			return nil, err
		}
	}
	limit := time.After(waitTimeout)
	for missing := 2; missing > 0 || (expected && len(answers) == 0); {
		select {
		case m := <-a.in:
			if m.Subject != last {
				answers = append(answers, m)
				continue
			}
			if missing--; missing == 0 {
				limit = time.After(50 * time.Millisecond)
			}
		case <-limit:
			if missing > 0 {
				return nil, fmt.Errorf("no acknowledgement, after %s", formatAnswers(answers))
			}
			return answers, nil
		}
	}
	return answers, nil
}

// formatAnswers formats answers for an error message.
func formatAnswers(answers []*nats.Msg) string {
	var out []string
	for _, m := range answers {
		out = append(out, fmt.Sprintf("%v %.200s", m.Header, m.Data))
	}
	return strings.Join(out, "; ")
}

// runAttacks performs all attacks and returns an error naming the first one that succeeds. See
// carryOut for wantDenied.
func runAttacks(t *testing.T, v *victims, wantDenied bool) error {
	bob := newAttacker(t, v.site)
	for _, x := range attacks() {
		if err := bob.carryOut(t, x, v, wantDenied); err != nil {
			return fmt.Errorf("%s (%s): %w", x.name, x.subject, err)
		}
	}
	if err := v.finish(t); err != nil {
		return fmt.Errorf("after all attacks: %w", err)
	}
	return nil
}

// withoutPermissions removes the members' permission lists from config, leaving account isolation
// as the only protection.
func withoutPermissions(config string) string {
	return regexp.MustCompile(`, permissions: \{publish: \["RISK[^}]*\}`).ReplaceAllString(config, "")
}

func TestAttacksFail(t *testing.T) {
	t.Parallel()
	t.Run("permissions", func(t *testing.T) {
		t.Parallel()
		if err := runAttacks(t, newVictims(t, true, nil), true); err != nil {
			t.Error(err)
		}
	})
	t.Run("accounts alone", func(t *testing.T) {
		long.Gate(t)
		t.Parallel()
		if err := runAttacks(t, newVictims(t, false, withoutPermissions), false); err != nil {
			t.Error(err)
		}
	})
}
