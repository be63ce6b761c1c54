package bustest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"riskprop/bus"
)

func writeOnce(t fixture) {
	a, b := t.open(), t.open()
	mustAppend(t, a, slot("a", 1), []byte("first"))
	for _, log := range []bus.Log{a, b} {
		checkTaken(t, log, slot("a", 1), []byte("second"))
		checkGet(t, log, slot("a", 1), []byte("first"))
	}
}

func identicalRepeat(t fixture) {
	a, b := t.open(), t.open()
	for range 3 {
		mustAppend(t, a, slot("a", 1), []byte("same"))
		mustAppend(t, b, slot("a", 1), []byte("same"))
	}
	if got := followAll(t, a).collect(1); string(got[0].Data) != "same" {
		t.Fatalf("stored %q", got[0].Data)
	}
}

func dataIsCopied(t fixture) {
	log := t.open()
	data := []byte("original")
	mustAppend(t, log, slot("a", 1), data)
	data[0] = 'X'
	got, err := log.Get(timeoutContext(t), slot("a", 1))
	if err != nil {
		t.Fatal(err)
	}
	got[1] = 'X'
	record := followAll(t, log).collect(1)[0]
	record.Data[2] = 'X'
	checkGet(t, log, slot("a", 1), []byte("original"))
}

// race appends to the same subject concurrently from n handles and returns each call's error.
func race(t fixture, n int, data func(i int) []byte) []error {
	logs := make([]bus.Log, n)
	for i := range logs {
		logs[i] = t.open()
	}
	ctx := timeoutContext(t)
	errs := make([]error, n)
	start := make(chan struct{})
	var wg sync.WaitGroup
	for i, log := range logs {
		wg.Go(func() {
			<-start
			errs[i] = log.Append(ctx, slot("a", 1), data(i))
		})
	}
	close(start)
	wg.Wait()
	return errs
}

func oneWriterWins(t fixture) {
	data := func(i int) []byte { return fmt.Appendf(nil, "writer %d", i) }
	winner := -1
	for i, err := range race(t, 8, data) {
		switch {
		case err == nil && winner < 0:
			winner = i
		case err == nil:
			t.Fatalf("writers %d and %d both won", winner, i)
		case !errors.Is(err, bus.ErrTaken):
			t.Fatalf("writer %d: %v, want ErrTaken", i, err)
		}
	}
	if winner < 0 {
		t.Fatal("nobody won")
	}
	checkGet(t, t.open(), slot("a", 1), data(winner))
}

func identicalWritersWin(t fixture) {
	for i, err := range race(t, 8, func(int) []byte { return []byte("same") }) {
		if err != nil {
			t.Fatalf("writer %d: %v", i, err)
		}
	}
	followAll(t, t.open()).collect(1)
}

func manyWriters(t fixture) {
	const each = 25
	log := t.open()
	var wg sync.WaitGroup
	for _, from := range Members {
		wg.Go(func() { appendNonFatal(t, log, from, each) })
	}
	wg.Wait()
	bySender := map[string][]bus.Record{}
	for _, r := range followAll(t, log).collect(len(Members) * each) {
		from := strings.Split(r.Subject, ".")[5]
		bySender[from] = append(bySender[from], r)
	}
	for _, from := range Members {
		checkSlots(t, bySender[from], from, 0, each-1)
	}
}

// checkGet checks that Get returns want for subject.
func checkGet(t fixture, log bus.Log, subject string, want []byte) {
	t.Helper()
	got, err := log.Get(timeoutContext(t), subject)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("Get(%s) = %d bytes, %v, want the %d bytes appended", subject, len(got), err, len(want))
	}
}

// checkNone checks that Get returns ErrNone for subject.
func checkNone(t fixture, log bus.Log, subject string) {
	t.Helper()
	if data, err := log.Get(timeoutContext(t), subject); !errors.Is(err, bus.ErrNone) || data != nil {
		t.Fatalf("Get(%s) = %d bytes, %v, want ErrNone", subject, len(data), err)
	}
}

// checkTaken checks that appending data fails with an ErrTaken error that names subject.
func checkTaken(t fixture, log bus.Log, subject string, data []byte) {
	t.Helper()
	err := log.Append(timeoutContext(t), subject, data)
	if !errors.Is(err, bus.ErrTaken) || !strings.Contains(err.Error(), subject) {
		t.Fatalf("Append of %d other bytes = %v, want ErrTaken with the subject", len(data), err)
	}
}

func get(t fixture) {
	a, b := t.open(), t.open()
	for _, log := range []bus.Log{a, b} {
		checkNone(t, log, slot("a", 1))
	}
	appendSlots(t, a, "a", 1, 3)
	for _, log := range []bus.Log{a, b} {
		for i := 1; i <= 3; i++ {
			checkGet(t, log, slot("a", i), payload(slot("a", i)))
		}
		checkNone(t, log, slot("b", 1))
	}
}

func sizes(t fixture) {
	log := t.open()
	for subject, size := range map[string]int{
		slot("a", 1): 1, slot("a", 2): bus.MaxHead,
		part("a", 1): 1, part("a", 2): 512 << 10, part("a", 3): bus.MaxRecord,
	} {
		data := blob(1, size)
		mustAppend(t, log, subject, data)
		mustAppend(t, log, subject, data)
		checkGet(t, log, subject, data)
		checkTaken(t, log, subject, blob(2, size))
	}
	for subject, size := range map[string]int{
		slot("b", 1): 0,
		slot("b", 2): bus.MaxHead + 1,
		part("b", 1): 0,
		part("b", 2): bus.MaxRecord + 1,
	} {
		if err := log.Append(timeoutContext(t), subject, make([]byte, size)); !errors.Is(err, bus.ErrInvalid) {
			t.Fatalf("Append of %d bytes = %v, want ErrInvalid", size, err)
		}
		checkNone(t, log, subject)
	}
}

func invalidArguments(t fixture) {
	log := t.open()
	called := errors.New("called")
	record, caughtUp := func(bus.Record) error { return called }, func() error { return called }
	for _, subject := range []string{
		"", "risk.*.p.1.all.a.head", "risk.s.p.1.all.a.>", "risk..p.1.all.a.head", "risk.s p.1.all.a.0.0", slot("ä", 1),
	} {
		if err := log.Append(timeoutContext(t), subject, []byte("x")); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Append(%q) = %v, want ErrInvalid", subject, err)
		}
		if _, err := log.Get(timeoutContext(t), subject); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Get(%q) = %v, want ErrInvalid", subject, err)
		}
	}
	for _, filter := range []string{
		"", ">", "risk.>", "risk..*.*.all.*.head", "risk.*.*.*.all.a*.head",
		"*", "risk.*.*.*.*.*.*", "risk.*.*.*.*.*.head", "risk.s.*.*.all.*.*", "risk.s.p.1.all.a.0",
	} {
		if err := log.Tail(timeoutContext(t), 0, filter, record, caughtUp); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Tail(%q) = %v, want ErrInvalid", filter, err)
		}
	}
}

func endedContext(t fixture) {
	log := t.open()
	ctx, cancel := context.WithCancel(timeoutContext(t))
	cancel()
	if err := log.Append(ctx, slot("a", 1), []byte("x")); !errors.Is(err, context.Canceled) {
		t.Errorf("Append = %v, want the context's error", err)
	}
	if _, err := log.Get(ctx, slot("a", 1)); !errors.Is(err, context.Canceled) {
		t.Errorf("Get = %v, want the context's error", err)
	}
	mustAppend(t, log, slot("a", 1), []byte("x")) // succeeds even if the cancelled Append stored the record
}

// parts checks that both broadcast and single-recipient parts are write-once and readable from
// another handle, and that Tail does not deliver them.
func parts(t fixture) {
	log, other := t.open(), t.open()
	for _, to := range []string{"all", "b", "a"} {
		subject := "risk.session.propagate.1." + to + ".a.0"
		mustAppend(t, log, subject, payload(subject))
		mustAppend(t, log, subject, payload(subject))
		checkTaken(t, other, subject, []byte("other"))
		checkGet(t, other, subject, payload(subject))
	}
	for _, subject := range []string{"risk.session.propagate.1.b.a.1", "risk.session.propagate.1.all.b.0"} {
		checkNone(t, log, subject)
	}
	appendSlots(t, log, "a", 1, 2)
	checkSlots(t, followAll(t, other).collect(2), "a", 1, 2)
}
