package serverconf_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/nats-io/nats-server/v2/server/archive"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// restoreEdited backs up the log, and restores it to empty stores. If edit is not nil, it rewrites
// the headers of every message in the backup.
func restoreEdited(t *testing.T, s *servertest.Site, edit func(headers string) string) {
	t.Helper()
	s.Settle(t)
	operator := dialOperator(t, s)
	names, err := jet.SavedStreams(t.Context(), operator, s.Log())
	if err != nil {
		t.Fatal(err)
	}
	var streams []jet.Saved
	for _, name := range names {
		var file bytes.Buffer
		if _, _, err := jet.Save(t.Context(), operator, s.Log(), name, &file, nil); err != nil {
			t.Fatal(err)
		}
		snapshot := file.Bytes()
		if edit != nil {
			snapshot = editHeaders(t, snapshot, edit)
		}
		open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(snapshot)), nil }
		streams = append(streams, jet.Saved{Name: name, Open: open})
	}
	operator.Close()
	for i := range s.Servers {
		s.Servers[i].Shutdown()
		s.Config.Servers[i].StoreDir += "-new"
	}
	for i := range s.Servers {
		s.Start(t, i)
	}
	if err := jet.Restore(t.Context(), dialOperator(t, s), s.Log(), streams, func(string, int64) {}); err != nil {
		t.Fatal(err)
	}
}

// editHeaders returns snapshot with its messages' headers rewritten by edit. It also makes the
// messages an hour older.
func editHeaders(t *testing.T, snapshot []byte, edit func(headers string) string) []byte {
	t.Helper()
	var edited bytes.Buffer
	compressed := s2.NewWriter(&edited)
	in, out := archive.NewReader(s2.NewReader(bytes.NewReader(snapshot))), archive.NewWriter(compressed)
	for {
		e, err := in.Next()
		if errors.Is(err, io.EOF) && compressed.Close() == nil {
			return edited.Bytes()
		}
		if err != nil {
			t.Fatal(err)
		}
		message, readErr := io.ReadAll(in)
		entry, headers := *e, string(message[:e.HeaderSize])
		if e.Sequence > 0 {
			headers = edit(headers)
			entry.Timestamp -= int64(time.Hour)
		}
		entry.HeaderSize = int64(len(headers))
		headerErr := out.WriteHeader(&entry)
		_, err = out.Write(append([]byte(headers), message[e.HeaderSize:]...))
		if err := errors.Join(readErr, headerErr, err); err != nil {
			t.Fatal(err)
		}
	}
}

// The server would skip a message that has expired, and refuse a stream with an invalid expiry.
// Neither affects a restored log.
func TestRestoreIgnoresMemberHeaders(t *testing.T) {
	t.Parallel()
	for _, expiry := range []string{"1s", "soon"} {
		s := servertest.New(t, 1, false, "alice", "bob")
		s.StartAll(t)
		mustAppend(t, s.Open(t, "bob"), part("bob", "alice", 0))
		mustAppend(t, s.Open(t, "bob"), head("bob", 0))
		restoreEdited(t, s, func(string) string { return "NATS/1.0\r\nNats-TTL: " + expiry + "\r\n\r\n" })
		mustAppend(t, s.Open(t, "bob"), head("bob", 1))
		s.Settle(t)
		alice := s.Open(t, "alice")
		if got := readAll(t, s, alice); !slices.Equal(got, []string{head("bob", 0), head("bob", 1)}) {
			t.Errorf("expiry %s: read %q", expiry, got)
		}
		if _, err := alice.Get(t.Context(), part("bob", "alice", 0)); err != nil {
			t.Errorf("expiry %s: %v", expiry, err)
		}
	}
}
