package jet_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/bustest"
	"riskprop/bus/jet"
)

// The operator's polling Tail delivers the same records as a consumer, downloads each once, and
// detects rollbacks.
func TestOperatorTails(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	member, nc := s.open(t), s.connect(t, "operator")
	operator := s.handle(t, nc, jet.Config{Stream: stream, Party: "operator", Operator: true, ReplicaLag: 1})
	write := func(session string, count int) error {
		for round := range count {
			subject := fmt.Sprintf("risk.%s.keygen.%d.all.%s.head", session, round, bustest.Members[round%2])
			if err := member.Append(t.Context(), subject, []byte(subject)); err != nil {
				return err
			}
		}
		return jet.Settle(t.Context(), s.connect(t, "settler"), testLogConfig)
	}
	read := func(log bus.Log, after uint64, filter string) (records []bus.Record) {
		t.Helper()
		err := bus.ReadAll(t.Context(), log, after, filter, func(r bus.Record) error {
			r.Time = time.Unix(0, r.Time.UnixNano())
			records = append(records, r)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return records
	}
	for i, count := range []int{0, 300, 3} {
		if err := write(fmt.Sprint("s", i), count); err != nil {
			t.Fatal(err)
		}
		before := nc.Stats().InMsgs
		if got, want := read(operator, 0, bus.Heads), read(member, 0, bus.Heads); !reflect.DeepEqual(got, want) {
			t.Fatalf("read %v, want %v", got, want)
		}
		if got := int(nc.Stats().InMsgs - before); got > count+2 {
			t.Errorf("%d downloads for %d new heads", got, count)
		}
	}
	if got := read(operator, 301, "risk.s2.*.*.all.*.head"); len(got) != 2 {
		t.Errorf("read %v, want the last two heads", got)
	}
	if err := bus.ReadAll(t.Context(), operator, 304, bus.Heads, nil); !errors.Is(err, bus.ErrRollback) {
		t.Errorf("beyond the end: %v", err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var last uint64
	err := operator.Tail(ctx, 0, bus.Heads, func(r bus.Record) error {
		last = r.Seq
		return nil
	}, func() error {
		if last == 303 {
			return write("live", 1)
		}
		_, err := jet.Delete(ctx, nc, stream)
		return errors.Join(err, jet.Prepare(ctx, nc, testLogConfig), write("other", 2))
	})
	if last != 304 || !errors.Is(err, bus.ErrRollback) {
		t.Errorf("read up to %d, then %v", last, err)
	}
	if got := read(operator, 0, bus.Heads); len(got) != 2 {
		t.Errorf("read %d heads of the new log, want 2", len(got))
	}
}
