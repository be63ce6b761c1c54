package blackbox_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/internal/logtest"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/node/internal/nodetest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// errHeldBack is the error injected by holdBack.
var errHeldBack = errors.New("held back")

// holdBack returns a hook that prevents the named member from publishing its values in the "moduli"
// round.
func holdBack(name string) mem.Hook {
	return func(s mem.Step) error {
		if s.Subject == "risk.s.keygen.3.all."+name+".0" {
			return errHeldBack
		}
		return nil
	}
}

// TestWithheldPartsAreAwaited has charlie sign his values in the "moduli" round but not publish
// them. Alice must wait until her deadline and then name him in her error. Bob has no deadline, and
// must stop on her abort.
func TestWithheldPartsAreAwaited(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, holdBack("charlie"))}
	configs[0].Deadline = midnight.Add(time.Minute)
	configs[0].PartTimeout = time.Nanosecond
	var awaited []string
	var once sync.Once
	alone := make(chan struct{}) // closed when alice has read everything but charlie's values
	configs[0].Observe = func(e node.Event) {
		m := configs[0].Machine
		switch {
		case e.Kind == node.Waiting:
			awaited = append(awaited, strings.Join(e.Awaited, " "))
		case m.HeadsComplete() && slices.Equal(m.Waiting(), []string{"charlie"}):
			once.Do(func() { close(alone) })
		}
	}
	ticks := make(chan time.Time)
	configs[0].Ticks = ticks
	go func() {
		<-alone
		for now := midnight; ; now = now.Add(time.Second) {
			select {
			case ticks <- now:
			case <-ctx.Done():
				return
			}
		}
	}()
	_, errs := w.runAll(t, ctx, configs)
	if !errors.Is(errs[0], party.ErrMissing) || !strings.Contains(errs[0].Error(), "waiting for what charlie signed and did not publish") {
		t.Errorf("alice: %v", errs[0])
	}
	var aborted *party.Aborted
	if !errors.As(errs[1], &aborted) || aborted.By != "alice" || aborted.Culprit != "" {
		t.Errorf("bob: %v", errs[1])
	}
	if !errors.Is(errs[2], errHeldBack) && !errors.As(errs[2], &aborted) {
		t.Errorf("charlie: %v", errs[2])
	}
	if len(awaited) == 0 || slices.ContainsFunc(awaited, func(names string) bool { return names != "charlie" }) {
		t.Errorf("alice waits for %q", awaited)
	}
}

// TestAuditorNamesWhoWithholds checks that an auditor identifies the member that has not published
// its values, and that the session completes once that member resumes.
func TestAuditorNamesWhoWithholds(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil)}
	ended := make(chan []error)
	go func() {
		_, errs := w.runAll(t, ctx, configs)
		ended <- errs
	}()
	if _, err := node.Run(ctx, w.config(t, 2, holdBack("charlie"))); !errors.Is(err, errHeldBack) {
		t.Fatal(err)
	}
	for published := 0; published < 2; {
		published = 0
		for _, record := range w.store.Records() {
			if strings.HasPrefix(record.Subject, "risk.s.keygen.3.all.") && strings.HasSuffix(record.Subject, ".0") {
				published++
			}
		}
	}
	auditor := w.config(t, -1, nil)
	auditor.ReadOnly = true
	_, err := node.Run(ctx, auditor)
	if m := auditor.Machine; !errors.Is(err, node.ErrIncomplete) || m.Name() != "moduli" || !slices.Equal(m.Waiting(), []string{"charlie"}) {
		t.Errorf("the auditor waits for %v in %s: %v", m.Waiting(), m.Name(), err)
	}
	if _, err := node.Run(ctx, w.config(t, 2, nil)); err != nil {
		t.Error(err)
	}
	if err := errors.Join(<-ended...); err != nil {
		t.Error(err)
	}
}

// TestInstancesWithDifferentRandomness runs two instances of every party concurrently, each with
// its own random seed. All must generate the same key.
func TestInstancesWithDifferentRandomness(t *testing.T) {
	runs := 5
	if long.Sampled() {
		runs = 1
	}
	for range runs {
		w := newWorld(t)
		var configs []node.Config
		for i := range 6 {
			config := w.config(t, i%3, nil)
			var err error
			if config.Machine, err = keygen.NewMachine(w.manifest, w.roster, w.ids[i%3], [32]byte{byte(i)}); err != nil {
				t.Fatal(err)
			}
			configs = append(configs, config)
		}
		_, errs := w.runAll(t, t.Context(), configs)
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		for _, config := range configs {
			if id := config.Machine.Round().(*keygen.Done).ID; id != configs[0].Machine.Round().(*keygen.Done).ID {
				t.Errorf("%s has another key", config.Machine.Self())
			}
		}
		digests := make(map[string]bool)
		for _, record := range w.store.Records() {
			if slot, err := schema.ParseSubject(record.Subject); err == nil && slot.Round == 0 && slot.To == slot.From {
				digests[string(record.Data)] = true
			}
		}
		if len(digests) != 3 {
			t.Errorf("%d members have fresh randomness on the log", len(digests))
		}
	}
}

// TestAbortBeforeWithheldPart has charlie sign invalid values in the "moduli" round, write an abort
// that blames alice, and only then publish the values. Bob and an auditor must reach the same
// verdict whether they read the log before or after the values appear.
func TestAbortBeforeWithheldPart(t *testing.T) {
	w := newWorld(t)
	configs := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil)}
	ended := make(chan []error)
	go func() {
		_, errs := w.runAll(t, t.Context(), configs)
		ended <- errs
	}()
	first, err := keygen.Start(w.manifest, w.roster)
	if err != nil {
		t.Fatal(err)
	}
	first = partytest.Cheat(first, func(round string, chunk party.Chunk) party.Chunk {
		if round == "moduli" && chunk.To == party.Everybody {
			chunk.Data = bytes.Repeat([]byte{0xff}, len(chunk.Data)) // out of range: not below the field modulus
		}
		return chunk
	})
	charlie := w.config(t, 2, holdBack("charlie"))
	session := party.Session{Proto: schema.Keygen, ID: w.manifest.Session, Roster: w.roster}
	if charlie.Machine, err = party.NewMachine(session, w.ids[2], schema.Digest("input"), first); err != nil {
		t.Fatal(err)
	}
	if _, err = node.Run(t.Context(), charlie); !errors.Is(err, errHeldBack) {
		t.Fatal(err)
	}
	log := w.store.Open(nil)
	put := func(effect party.Effect) {
		if err := log.Append(t.Context(), effect.Slot.Subject(), effect.Data); err != nil {
			t.Fatal(err)
		}
	}
	abort, _ := charlie.Machine.Abort("alice", "she cheats")
	put(abort)
	verdicts := make(map[string]bool)
	note := func(who string, err error) {
		verdicts[fmt.Sprintf("%s %s", party.VerdictOf(err), party.Culprit(err))] = true
		if len(verdicts) > 1 {
			t.Errorf("%s comes to another verdict: %v", who, err)
		}
	}
	note("bob", (<-ended)[1])
	read := func(who string, i int) {
		config := w.config(t, i, nil)
		config.ReadOnly = true
		_, err := node.Run(t.Context(), config)
		note(who, err)
	}
	read("auditor, before the values are there", -1)
	for effect := range charlie.Machine.Ready() {
		if effect.Op == party.Append {
			put(effect)
		}
	}
	read("bob, reading again", 1)
	read("auditor, afterwards", -1)
}

// A party that is waiting for withheld parts must ignore an abort with a different protocol
// version.
func TestOtherProtocolBeforeWithheldPart(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	configs, ended := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil)}, make(chan struct{})
	go func() {
		w.runAll(t, ctx, configs)
		close(ended)
	}()
	charlie := w.config(t, 2, holdBack("charlie"))
	_, err := node.Run(t.Context(), charlie)
	cancel()
	if <-ended; !errors.Is(err, errHeldBack) {
		t.Fatal(err)
	}
	abort, _ := charlie.Machine.Abort("", "")
	head := partytest.SignHead(abort.Slot, schema.Head{Protocol: schema.Protocol5, Abort: &schema.Abort{Culprit: "alice"}})
	if err := w.store.Open(nil).Append(t.Context(), abort.Slot.Subject(), head); err != nil {
		t.Fatal(err)
	}
	bob := w.config(t, 1, nil)
	bob.ReadOnly = true
	if _, err := node.Run(t.Context(), bob); !errors.Is(err, node.ErrIncomplete) {
		t.Errorf("got %v, want the session to wait", err)
	}
}

// A node that has found an abort with Get must not wait indefinitely for Tail to deliver it.
func TestAbortThatIsNotDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		configs := []node.Config{w.config(t, 0, holdBack("alice")), w.config(t, 1, holdBack("bob")),
			w.config(t, 2, holdBack("charlie"))}
		nodetest.RunAll(t.Context(), configs)
		abort, _ := configs[2].Machine.Abort("", "a reason")
		if err := configs[2].Log.Append(t.Context(), abort.Slot.Subject(), abort.Data); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, readOnly := range []bool{true, false} {
			bob := w.config(t, 1, nil)
			bob.Log, bob.ReadOnly = logtest.WithoutAborts(bob.Log), readOnly
			bob.Ticks = time.Tick(time.Second)
			if _, err := node.Run(ctx, bob); party.VerdictOf(err) != party.VerdictAborted {
				t.Errorf("read-only %t: %v", readOnly, err)
			}
		}
	})
}

// A party that restarts after the deadline must retry a temporarily missing withheld part that it
// had read before the restart.
func TestWithheldPartLagsAfterTheDeadline(t *testing.T) {
	w := newWorld(t)
	_, errs := nodetest.RunAll(t.Context(), []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	missed := false
	alice := w.config(t, 0, func(s mem.Step) error {
		if missed || s.Subject != "risk.s.keygen.3.all.bob.0" {
			return nil
		}
		missed = true
		return bus.ErrNone
	})
	alice.Deadline, alice.Start = midnight, midnight.Add(time.Hour)
	if _, err := node.Run(t.Context(), alice); err != nil || !missed {
		t.Errorf("missed %t: %v", missed, err)
	}
}

// A read-only run that finds a withheld part missing looks for aborts once more before it reports
// an incomplete log. It must return an abort that arrived in the meantime, or the error that
// prevented it from looking.
func TestReadOnlyRunEndsAtWithheldPart(t *testing.T) {
	w := newWorld(t)
	configs := []node.Config{w.config(t, 0, holdBack("alice")), w.config(t, 1, holdBack("bob")),
		w.config(t, 2, holdBack("charlie"))}
	nodetest.RunAll(t.Context(), configs)
	abort, _ := configs[2].Machine.Abort("", "a reason")

	// audit replays the log. Once the auditor has asked for charlie's withheld part, each read of
	// the abort's slot is preceded by a call to lookAgain.
	audit := func(lookAgain func() error) error {
		asked := false
		auditor := w.config(t, -1, func(s mem.Step) error {
			asked = asked || s.Subject == "risk.s.keygen.3.all.charlie.0"
			if asked && s.Op == mem.Get && s.Phase == mem.Before && s.Subject == abort.Slot.Subject() {
				return lookAgain()
			}
			return nil
		})
		auditor.ReadOnly = true
		_, err := node.Run(t.Context(), auditor)
		return err
	}
	if err := audit(func() error { return nil }); !errors.Is(err, node.ErrIncomplete) {
		t.Errorf("without an abort: %v, want ErrIncomplete", err)
	}
	outage := errors.New("no server answers")
	if err := audit(func() error { return outage }); !errors.Is(err, outage) {
		t.Errorf("during an outage: %v, want %v", err, outage)
	}
	err := audit(func() error { return configs[2].Log.Append(t.Context(), abort.Slot.Subject(), abort.Data) })
	if aborted, ok := errors.AsType[*party.Aborted](err); !ok || aborted.By != "charlie" {
		t.Errorf("with a late abort: %v, want charlie's abort", err)
	}
}
