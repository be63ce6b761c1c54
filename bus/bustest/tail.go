package bustest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"riskprop/bus"
)

func tailEmpty(t fixture) {
	log := t.open()
	followAll(t, log).expectCaughtUp()
	appendSlots(t, log, "a", 1, 2)
	follow(t, t.open(), 0, "risk.session.propagate.*.all.b.head").expectCaughtUp()
}

func tailOrder(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 50)
	records := followAll(t, log).collect(50)
	checkSlots(t, records, "a", 1, 50)
	again := followAll(t, t.open()).collect(50)
	for i, r := range again {
		if r.Seq != records[i].Seq {
			t.Fatalf("record %s has sequence number %d for one reader and %d for another",
				r.Subject, records[i].Seq, r.Seq)
		}
	}
}

func tailFilter(t fixture) {
	log := t.open()
	appendInTurns(t, log, 5, "a", "b", "c")
	for _, from := range []string{"a", "b", "c"} {
		got := follow(t, log, 0, "risk.session.propagate.*.all."+from+".head").collect(5)
		checkSlots(t, got, from, 1, 5)
	}
	checkSlots(t, follow(t, log, 0, slot("b", 3)).collect(1), "b", 3, 3)
	for _, r := range follow(t, log, 0, "risk.*.*.2.all.*.head").collect(3) {
		if !strings.Contains(r.Subject, ".2.all.") {
			t.Fatalf("%s is not of round 2", r.Subject)
		}
	}
}

func tailAfter(t fixture) {
	log := t.open()
	appendInTurns(t, log, 10, "a", "b")
	all := followAll(t, log).collect(20)
	for _, i := range []int{0, 7, 18, 19} {
		tail := follow(t, t.open(), all[i].Seq, bus.Heads)
		for k, r := range tail.collect(19 - i) {
			if want := all[i+1+k]; r.Seq != want.Seq || r.Subject != want.Subject {
				t.Fatalf("after %d: got %d %s, want %d %s", all[i].Seq, r.Seq, r.Subject, want.Seq, want.Subject)
			}
		}
	}
	// Tail can start after a head that does not itself match the filter.
	first := slices.IndexFunc(all, func(r bus.Record) bool { return r.Subject == slot("b", 1) })
	before := 0
	for _, r := range all[:first] {
		if strings.Contains(r.Subject, ".a.") {
			before++
		}
	}
	got := follow(t, t.open(), all[first].Seq, "risk.session.propagate.*.all.a.head").collect(10 - before)
	checkSlots(t, got, "a", before+1, 10)
}

func tailAfterEnd(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 3)
	last := followAll(t, log).collect(3)[2].Seq
	after := last + 100 // add a margin, since a log may hold duplicate heads that Tail skips
	called := errors.New("called")
	err := t.open().Tail(timeoutContext(t), after, bus.Heads,
		func(bus.Record) error { return called }, func() error { return called })
	if !errors.Is(err, bus.ErrRollback) {
		t.Fatalf("Tail after %d of a log that ends at %d = %v, want ErrRollback", after, last, err)
	}
}

func tailWakes(t fixture) {
	writer, reader := t.open(), t.open()
	tail := followAll(t, reader)
	tail.expectCaughtUp()
	for i := 1; i <= 5; i++ {
		appendSlots(t, writer, "a", i, i)
		checkSlots(t, tail.collect(1), "a", i, i)
	}
}

func tailDuringAppends(t fixture) {
	const each = 25
	tails := []*follower{followAll(t, t.open()), followAll(t, t.open())}
	var wg sync.WaitGroup
	for _, from := range Members {
		log := t.open()
		wg.Go(func() { appendNonFatal(t, log, from, each) })
	}
	one, two := tails[0].collect(len(Members)*each), tails[1].collect(len(Members)*each)
	wg.Wait()
	seen := map[string]bool{}
	for i, r := range one {
		if r.Seq != two[i].Seq || r.Subject != two[i].Subject {
			t.Fatalf("readers disagree on record %d: %s and %s", i, r.Subject, two[i].Subject)
		}
		if seen[r.Subject] {
			t.Fatalf("%s was delivered twice", r.Subject)
		}
		seen[r.Subject] = true
	}
}

func tailTwoFilters(t fixture) {
	log := t.open()
	a := follow(t, log, 0, "risk.session.propagate.*.all.a.head")
	b := follow(t, log, 0, "risk.session.propagate.*.all.b.head")
	appendInTurns(t, log, 10, "a", "b")
	checkSlots(t, a.collect(10), "a", 1, 10)
	checkSlots(t, b.collect(10), "b", 1, 10)
}

func tailSameFilter(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 3)
	one, two := followAll(t, log), followAll(t, log)
	checkSlots(t, one.collect(3), "a", 1, 3)
	checkSlots(t, two.collect(3), "a", 1, 3)
	appendSlots(t, log, "a", 4, 6)
	checkSlots(t, one.collect(3), "a", 4, 6)
	one.stop()
	appendSlots(t, log, "a", 7, 9)
	checkSlots(t, two.collect(6), "a", 4, 9) // stopping one reader does not affect the other
}

func tailRecordError(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 5)
	stop := errors.New("stop")
	var calls int
	record := func(bus.Record) error {
		calls++
		if calls == 3 {
			return stop
		}
		return nil
	}
	err := log.Tail(timeoutContext(t), 0, bus.Heads, record, func() error { return nil })
	if err != stop || calls != 3 {
		t.Fatalf("Tail = %v after %d records, want the callback's error after 3", err, calls)
	}
}

func tailCaughtUpError(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 2)
	stop := errors.New("stop")
	var calls int
	caughtUp := func() error {
		if calls < 2 {
			return nil
		}
		return stop
	}
	err := log.Tail(timeoutContext(t), 0, bus.Heads, func(bus.Record) error { calls++; return nil }, caughtUp)
	if err != stop || calls != 2 {
		t.Fatalf("Tail = %v after %d records, want the callback's error after 2", err, calls)
	}
}

func tailEndedContext(t fixture) {
	log := t.open()
	tail := followAll(t, log)
	tail.expectCaughtUp()
	tail.stop()
	ctx, cancel := context.WithCancel(timeoutContext(t))
	appendSlots(t, log, "a", 1, 3)
	var calls int
	record := func(bus.Record) error {
		calls++
		cancel()
		return nil
	}
	err := log.Tail(ctx, 0, bus.Heads, record, func() error { return nil })
	if !errors.Is(err, context.Canceled) || calls != 1 {
		t.Fatalf("Tail = %v after %d records, want the context's error after 1", err, calls)
	}
}

func tailAgain(t fixture) {
	log := t.open()
	var after uint64
	for i := 1; i <= 5; i++ {
		appendSlots(t, log, "a", i, i)
		tail := follow(t, log, after, bus.Heads)
		got := tail.collect(1)
		checkSlots(t, got, "a", i, i)
		after = got[0].Seq
		tail.stop()
	}
}

// tailSlowReader checks that a slow reader loses no records. It blocks the first record callback
// while hundreds more records are written, in order to fill the reader's buffers.
func tailSlowReader(t fixture) {
	const records = 600
	writer, reader := t.open(), t.open()
	appendSlots(t, writer, "a", 1, 1)
	entered, release := make(chan struct{}), make(chan struct{})
	caughtUp := errors.New("caught up")
	var got []bus.Record
	result := make(chan error, 1)
	ctx := timeoutContext(t)
	go func() {
		result <- reader.Tail(ctx, 0, bus.Heads, func(r bus.Record) error {
			if len(got) == 0 {
				close(entered)
				<-release
			}
			got = append(got, r)
			return nil
		}, func() error {
			if len(got) >= records {
				return caughtUp
			}
			return nil
		})
	}()
	<-entered
	appendSlots(t, writer, "a", 2, records)
	close(release)
	if err := <-result; err != caughtUp {
		t.Fatalf("Tail = %v", err)
	}
	checkSlots(t, got, "a", 1, records)
}

func tailReentrant(t fixture) {
	log := t.open()
	appendSlots(t, log, "a", 1, 1)
	ctx := timeoutContext(t)
	const last = 10
	finished := errors.New("finished")
	count := 0
	record := func(r bus.Record) error {
		count++
		data, err := log.Get(ctx, r.Subject)
		if err == nil && !bytes.Equal(data, r.Data) {
			err = fmt.Errorf("Get(%s) differs from the record", r.Subject)
		}
		return err
	}
	caughtUp := func() error {
		if count == last {
			return finished
		}
		return log.Append(ctx, slot("a", count+1), payload(slot("a", count+1)))
	}
	if err := log.Tail(ctx, 0, bus.Heads, record, caughtUp); err != finished {
		t.Fatalf("Tail = %v", err)
	}
}

func tailLarge(t fixture) {
	const records = 400 // more than 20 MiB in total
	log := t.open()
	for i := range records {
		mustAppend(t, log, slot("a", i), blob(byte(i), bus.MaxHead))
	}
	for i, r := range followAll(t, t.open()).collect(records) {
		if !bytes.Equal(r.Data, blob(byte(i), bus.MaxHead)) {
			t.Fatalf("record %d %s has other bytes", i, r.Subject)
		}
	}
}

func restart(t fixture) {
	if t.factory.Restart == nil {
		return
	}
	appendSlots(t, t.open(), "a", 1, 20)
	before := followAll(t, t.open()).collect(20)
	t.factory.Restart(t.T)
	log := t.open()
	checkGet(t, log, slot("a", 7), payload(slot("a", 7)))
	mustAppend(t, log, slot("a", 7), payload(slot("a", 7)))
	checkTaken(t, log, slot("a", 7), []byte("other"))
	appendSlots(t, log, "a", 21, 25)
	all := followAll(t, log).collect(25)
	checkSlots(t, all, "a", 1, 25)
	if all[19].Seq != before[19].Seq {
		t.Fatalf("record 20 had sequence number %d, now %d", before[19].Seq, all[19].Seq)
	}
	checkSlots(t, follow(t, t.open(), before[9].Seq, bus.Heads).collect(15), "a", 11, 25)
}
