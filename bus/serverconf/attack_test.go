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

// hang is the time after which a waiting test fails.
const hang = 30 * time.Second

// victims are alice and charlie. Alice has received a private record, still has slots to fill, and
// reads all the time what charlie writes.
type victims struct {
	site           *servertest.Site
	alice, charlie *jet.Log
	records        chan bus.Record
	done           chan error
	written        int // number of charlie's heads, and of his parts for alice
}

// secret is the data of the records that only alice may read.
const secret = "for alice's eyes"

// free returns the slots that alice has yet to fill: a head, and parts to all, to bob and to
// herself.
func free() []string {
	return []string{head("alice", 1), part("alice", "all", 1), part("alice", "bob", 1), part("alice", "alice", 1)}
}

// message returns the subject of the message that holds a record.
func message(record string) string {
	if bus.Match(bus.Heads, record) {
		return jet.HeadsPrefix + servertest.Stream + "." + record
	}
	return jet.PartsPrefix + servertest.Stream + "." + record
}

// newVictims starts a server. It adds the widenings to the server's configuration, and then applies
// edit, unless that is nil.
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
	if err := v.unharmed(t); err != nil {
		t.Fatal(err)
	}
	return v
}

// unharmed returns an error unless alice's slots are free, and she receives what charlie writes,
// privately and to all.
func (v *victims) unharmed(t *testing.T) error {
	for _, slot := range free() {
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
	case <-time.After(hang):
		return errors.New("alice does not receive the record")
	}
	return v.secrets(t, v.alice, v.written)
}

// secrets returns an error unless alice can read the private records that charlie wrote to her,
// from number first on.
func (v *victims) secrets(t *testing.T, alice *jet.Log, first int) error {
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
	for _, slot := range free() {
		if err := log.Append(t.Context(), slot, []byte(slot)); err != nil {
			return fmt.Errorf("alice cannot fill her slot: %w", err)
		}
		if data, err := log.Get(t.Context(), slot); err != nil || string(data) != slot {
			return fmt.Errorf("alice's slot holds %q, %v", data, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), hang)
	defer cancel()
	next := map[string]int{"alice": 0, "charlie": 1} // number of the head that comes next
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
	return v.secrets(t, log, 1)
}

// attacker is bob with a plain NATS client.
type attacker struct {
	nc    *nats.Conn
	in    chan *nats.Msg // receives all messages to inbox
	inbox string
	own   int // number of attacks so far
}

// plain connects bob with a plain NATS client.
func plain(t testing.TB, s *servertest.Site, options ...nats.Option) *nats.Conn {
	t.Helper()
	c := s.Credentials("bob")
	options = append([]nats.Option{
		nats.Nkey(c.NKey, c.Sign),
		nats.CustomInboxPrefix("_INBOX_bob"),
		nats.MaxReconnects(-1),
		nats.ReconnectWait(10 * time.Millisecond),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), // send uses LastError instead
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
	a := &attacker{in: make(chan *nats.Msg, 10000), nc: plain(t, s)}
	a.inbox = a.nc.NewInbox()
	if _, err := a.nc.ChanSubscribe(a.inbox+".*", a.in); err != nil {
		t.Fatal(err)
	}
	return a
}

// attack is one thing that bob tries.
type attack struct {
	name    string
	subject string // to publish or to subscribe to
	reply   string // reply subject; if empty, bob's inbox
	header  nats.Header
	body    string
	listen  bool // bob subscribes instead of publishing
	legal   bool // the server permits this, but it must do no harm
}

// send carries out the attack, and reports whether the server refused it as a permission violation.
// If the attack subscribes, heard is the subscription.
func (a *attacker) send(x attack) (heard *nats.Subscription, violation bool, err error) {
	before := a.nc.LastError()
	a.own++
	reply := x.reply
	if reply == "" {
		reply = fmt.Sprint(a.inbox, ".", a.own)
	}
	if x.listen {
		heard, err = a.nc.SubscribeSync(x.subject)
	} else {
		err = a.nc.PublishMsg(&nats.Msg{Subject: x.subject, Reply: reply, Header: x.header, Data: []byte(x.body)})
	}
	if err == nil {
		err = a.nc.FlushTimeout(hang) // the server reports a violation before it answers the flush
	}
	return heard, a.nc.LastError() != before, err
}

// carryOut carries out the attack and has the victims work on. It returns an error if they are
// harmed, or if bob gets anything that he must not have. If denied is true, he must not have the
// permission for an attack that is not legal.
func (a *attacker) carryOut(t *testing.T, x attack, v *victims, denied bool) error {
	heard, violation, err := a.send(x)
	if err != nil {
		return err
	}
	if denied && !x.legal && !violation {
		return errors.New("the server permits this")
	}
	answers, err := a.answers(!violation && x.reply == "" && !x.listen)
	if err != nil {
		return err
	}
	for _, m := range answers {
		refused := (len(m.Data) == 0 && m.Header.Get("Status") == "503") || bytes.Contains(m.Data, []byte(`"error":`))
		if bytes.Contains(m.Data, []byte(secret)) || (!x.legal && !refused) {
			return fmt.Errorf("bob got %s", text(answers))
		}
	}
	// The server says so if nobody listens. It always listens to API calls for bob's own account.
	taken := !x.legal && !violation && !x.listen && x.reply == "" && len(answers) == 0
	if taken && !strings.HasPrefix(x.subject, jet.DefaultAPIPrefix) {
		return errors.New("somebody listens")
	}
	if err := v.unharmed(t); err != nil || !x.listen {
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

// answers returns the answers to an attack. To find the last one, it appends a record to each of
// bob's streams, and collects everything that arrives in his inbox before both are acknowledged. If
// an answer to the attack is expected, it waits 50 ms longer for one. An answer that is even later
// counts for the next attack.
func (a *attacker) answers(expected bool) (answers []*nats.Msg, err error) {
	last := fmt.Sprint(a.inbox, ".", a.own, "-last")
	for _, record := range []string{head("bob", 10000+a.own), part("bob", "charlie", 10000+a.own)} {
		if err := a.nc.PublishRequest(message(record), last, []byte("x")); err != nil {
			return nil, err
		}
	}
	limit := time.After(hang)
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
				return nil, fmt.Errorf("no acknowledgement, after %s", text(answers))
			}
			return answers, nil
		}
	}
	return answers, nil
}

// text describes the answers in an error.
func text(answers []*nats.Msg) string {
	var out []string
	for _, m := range answers {
		out = append(out, fmt.Sprintf("%v %.200s", m.Header, m.Data))
	}
	return strings.Join(out, "; ")
}

// try carries out all attacks. The error names the first attack that does harm.
func try(t *testing.T, v *victims, denied bool) error {
	bob := newAttacker(t, v.site)
	for _, x := range attacks() {
		if err := bob.carryOut(t, x, v, denied); err != nil {
			return fmt.Errorf("%s (%s): %w", x.name, x.subject, err)
		}
	}
	if err := v.finish(t); err != nil {
		return fmt.Errorf("after all attacks: %w", err)
	}
	return nil
}

// withoutPermissions removes the members' permissions from a configuration, so that only the
// accounts restrict them.
func withoutPermissions(config string) string {
	return regexp.MustCompile(`, permissions: \{publish: \["RISK[^}]*\}`).ReplaceAllString(config, "")
}

func TestAttacksFail(t *testing.T) {
	t.Parallel()
	t.Run("permissions", func(t *testing.T) {
		t.Parallel()
		if err := try(t, newVictims(t, true, nil), true); err != nil {
			t.Error(err)
		}
	})
	t.Run("accounts alone", func(t *testing.T) {
		long.Gate(t)
		t.Parallel()
		if err := try(t, newVictims(t, false, withoutPermissions), false); err != nil {
			t.Error(err)
		}
	})
}
