package jet_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"

	"riskprop/bus"
	"riskprop/bus/jet"
)

// save backs up the log and returns each stream's snapshot and set of record subjects.
func save(t *testing.T, nc *jet.Conn) (streams []jet.Saved, records map[string]map[string]bool) {
	t.Helper()
	names, err := jet.SavedStreams(t.Context(), nc, testLogConfig)
	if err != nil {
		t.Fatal(err)
	}
	records = make(map[string]map[string]bool)
	for _, name := range names {
		var data bytes.Buffer
		records[name] = make(map[string]bool)
		_, _, err := jet.Save(t.Context(), nc, testLogConfig, name, &data, func(r bus.Record) error {
			records[name][r.Subject] = true
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		streams = append(streams, jet.Saved{Name: name, Open: func() (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(data.Bytes())), nil
		}})
	}
	return streams, records
}

// restartEmpty restarts the server with an empty store.
func (s *site) restartEmpty(t *testing.T) {
	t.Helper()
	s.stop()
	s.dir = t.TempDir()
	s.start(t)
}

func ignoreProgress(string, int64) {}

// A backup taken during writes can be restored on an empty server. Every restored head has its
// parts, and the log accepts new records.
func TestRestore(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	log, operator := s.open(t), s.connect(t, "operator")
	part := func(i int) string { return fmt.Sprintf("risk.s.p.%d.b.a.0", i) }
	writePair := func(i int) error {
		return errors.Join(log.Append(t.Context(), part(i), bytes.Repeat([]byte("x"), 100_000)), log.Append(t.Context(), slot(i), []byte(slot(i))))
	}
	const first = 20
	for i := range first {
		if err := writePair(i); err != nil {
			t.Fatal(err)
		}
	}
	if err := jet.Retake(t.Context(), operator, testLogConfig, "a"); err != nil {
		t.Fatal(err)
	}
	if err := jet.Settle(t.Context(), operator, testLogConfig); err != nil {
		t.Fatal(err)
	}
	stop, written := make(chan struct{}), make(chan error)
	go func() {
		for i := first; ; i++ {
			select {
			case <-stop:
				written <- nil
				return
			default:
			}
			if err := writePair(i); err != nil {
				written <- err
				return
			}
		}
	}()
	streams, records := save(t, operator)
	close(stop)
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	if err := jet.Restore(t.Context(), operator, testLogConfig, streams, ignoreProgress); !errors.Is(err, jet.ErrInUse) {
		t.Errorf("Restore over a log = %v", err)
	}

	s.restartEmpty(t)
	if err := jet.Prepare(t.Context(), operator, testLogConfig); err != nil { // Restore may overwrite an empty log
		t.Fatal(err)
	}
	broken := append([]jet.Saved(nil), streams...)
	broken[2].Open = func() (io.ReadCloser, error) { return nil, io.ErrClosedPipe }
	if err := jet.Restore(t.Context(), operator, testLogConfig, broken, ignoreProgress); !errors.Is(err, io.ErrClosedPipe) {
		t.Fatal(err)
	}
	if err := jet.Prepare(t.Context(), operator, testLogConfig); !errors.Is(err, jet.ErrRestoring) {
		t.Errorf("Prepare after an interrupted Restore = %v", err)
	}
	if _, err := jet.SavedStreams(t.Context(), operator, testLogConfig); !errors.Is(err, jet.ErrRestoring) {
		t.Errorf("SavedStreams after an interrupted Restore = %v", err)
	}
	if err := jet.Retake(t.Context(), operator, testLogConfig, "a"); !errors.Is(err, jet.ErrRestoring) {
		t.Errorf("Retake after an interrupted Restore = %v", err)
	}
	if err := jet.Restore(t.Context(), operator, testLogConfig, streams, ignoreProgress); err != nil {
		t.Fatal(err)
	}
	if _, err := jet.Check(t.Context(), operator, testLogConfig); err != nil {
		t.Error(err)
	}
	if err := jet.Settle(t.Context(), operator, testLogConfig); err != nil {
		t.Error(err)
	}
	again := s.open(t)
	n := 0
	err := bus.ReadAll(t.Context(), again, 0, bus.Heads, func(r bus.Record) error {
		if r.Subject != slot(n) || string(r.Data) != r.Subject {
			t.Errorf("head %d is %s", n, r.Subject)
		}
		_, err := again.Get(t.Context(), part(n))
		n++
		return err
	})
	if err != nil || n < first || n != len(records[jet.HeadsStream(stream, "a")]) {
		t.Errorf("%d heads: %v", n, err)
	}
	for head := range records[stream] {
		if !records[jet.HeadsStream(stream, "a")][head] {
			t.Errorf("%s is in the common stream alone", head)
		}
	}
	if err := again.Append(t.Context(), slot(0), []byte("other")); !errors.Is(err, bus.ErrTaken) {
		t.Errorf("Append = %v", err)
	}
	write(t, again, n, n)
	tail(t, s.open(t)).expect(t, 0, n)
}

// ReadSnapshot rejects snapshots that are malformed, truncated or from another stream.
func TestReadSnapshotRejectsInvalidInput(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	write(t, s.open(t), 1, 3)
	operator := s.connect(t, "operator")
	heads := jet.HeadsStream(stream, "a")
	var packed bytes.Buffer
	if _, _, err := jet.Save(t.Context(), operator, testLogConfig, heads, &packed, nil); err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(s2.NewReader(&packed))
	if err != nil {
		t.Fatal(err)
	}
	edit := func(old, by string) string { return strings.Replace(string(plain), old, by, 1) }
	for name, c := range map[string]struct{ stream, text, want string }{
		"whole":              {heads, string(plain), ""},
		"nothing":            {heads, "", "unexpected EOF"},
		"another format":     {heads, "meta.inf" + string(plain), "unsupported format"},
		"no state":           {heads, edit("state.json", "stats.json"), `invalid first entry "stats.json"`},
		"consumers":          {heads, edit(`"consumer_count":0`, `"consumer_count":1`), "1 consumers"},
		"a gap":              {heads, edit(`"first_seq":1`, `"first_seq":2`), "it begins with message 2"},
		"cut":                {heads, string(plain[:len(plain)-5]), "unexpected EOF"},
		"another end":        {heads, edit(`"last_seq":3`, `"last_seq":4`), "sequence number 0 (the stream ends at 4)"},
		"more":               {heads, string(plain) + "x", "data after the end of the stream"},
		"another's stream":   {jet.HeadsStream(stream, "b"), string(plain), "does not belong to this stream"},
		"a stream of parts":  {jet.PartsStream(stream, "a"), string(plain), "does not belong to this stream"},
		"another log's":      {heads, edit("heads.RISK.", "heads.RISC."), "does not belong to this stream"},
		"of the common one":  {stream, string(plain), ""},
		"an endless subject": {heads, string(plain[:8]) + "\xff\xff\xff\xff\x7f\x00\x00\x00\x00x", "invalid archive"},
		"a long subject": {heads, string(plain[:len(plain)-5]) + "\xf0\xa2\x04\x04\x00\x00\x00" +
			strings.Repeat("x", 70_000), "name is too long (70000 bytes)"},
	} {
		var data bytes.Buffer
		w := s2.NewWriter(&data)
		if _, err := w.Write([]byte(c.text)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		contents, err := jet.ReadSnapshot(&data, stream, c.stream, nil)
		if c.want == "" {
			if err != nil || contents.Messages != 3 {
				t.Errorf("%s: %+v, %v", name, contents, err)
			}
		} else if !errors.Is(err, jet.ErrSnapshot) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// CheckSaved requires the log's common stream, followed by each member's heads and parts streams.
func TestCheckSaved(t *testing.T) {
	for names, ok := range map[string]bool{
		"RISK": true, "RISK RISK-HEADS-a RISK-PARTS-a": true, "RISK RISK-HEADS-a RISK-PARTS-a RISK-HEADS-b RISK-PARTS-b": true,
		"": false, "NEXT": false, "RISK RISK-HEADS-a": false, "RISK RISK-PARTS-a RISK-HEADS-a": false,
		"RISK RISK-HEADS-a RISK-PARTS-b": false, "RISK NEXT-HEADS-a NEXT-PARTS-a": false,
		"RISK RISK-HEADS-../a RISK-PARTS-../a": false, "RISK RISK-HEADS- RISK-PARTS-": false,
		"RISK RISK-HEADS-a RISK-PARTS-a RISK-HEADS-a RISK-PARTS-a": false,
	} {
		if err := jet.CheckSaved(stream, strings.Split(names, " ")); (err == nil) != ok {
			t.Errorf("%s: %v", names, err)
		}
	}
}
