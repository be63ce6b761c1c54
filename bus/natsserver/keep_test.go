package natsserver_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

const (
	parts  = "streams/RISK-PARTS-alice/"
	kept   = "riskprop.kept/RISK-PARTS-alice/"
	record = "risk.s.keygen.1.all.alice.0"
)

// stoppedSite is a test site whose first server was shut down after storing one part written by
// alice.
type stoppedSite struct {
	*servertest.Site
	t *testing.T
}

func newStoppedSite(t *testing.T, servers int) stoppedSite {
	s := stoppedSite{servertest.New(t, servers, false, "alice"), t}
	s.StartAll(t)
	s.must(s.Open(t, "alice").Append(t.Context(), record, []byte("share")))
	s.eventually(func() bool {
		info, err := os.Stat(s.path(parts + "msgs/1.blk"))
		return err == nil && info.Size() > 0
	})
	s.Servers[0].Shutdown()
	return s
}

func (s stoppedSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s stoppedSite) eventually(done func() bool) {
	s.t.Helper()
	for ticks, end := time.Tick(20*time.Millisecond), time.Now().Add(time.Minute); !done(); <-ticks {
		if time.Now().After(end) {
			s.t.Fatal("timed out")
		}
	}
}

// path resolves name relative to the JetStream directory of the account that owns the log.
func (s stoppedSite) path(name string) string {
	return filepath.Join(s.Config.Servers[0].StoreDir, "jetstream", serverconf.Owner, name)
}

// startAndStop starts and immediately stops the server, returning any startup error.
func (s stoppedSite) startAndStop() error {
	server, err := natsserver.StartFile(s.Write(s.t, 0), zerolog.Nop())
	if err == nil {
		server.Shutdown()
	}
	return err
}

func (s stoppedSite) prepare() error {
	nc, err := jet.Dial(s.t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	s.must(err)
	defer nc.Close()
	return jet.Prepare(s.t.Context(), nc, s.Log())
}

// blocksWithPart searches the store for message block files that contain alice's part, and returns
// their paths.
func (s stoppedSite) blocksWithPart() (blocks []string) {
	s.must(filepath.WalkDir(s.Config.Servers[0].StoreDir, func(path string, _ os.DirEntry, err error) error {
		if data, _ := os.ReadFile(path); strings.Contains(string(data), "share") && !strings.Contains(path, "_js_") {
			blocks = append(blocks, path)
		}
		return err
	}))
	return blocks
}

// wantIntact starts the server and checks that it serves alice's part and leaves no extra hard link
// to it on disk.
func (s stoppedSite) wantIntact() {
	s.t.Helper()
	s.Start(s.t, 0)
	if data, err := s.Open(s.t, "alice").Get(s.t.Context(), record); err != nil || string(data) != "share" {
		s.t.Fatalf("Get = %q, %v", data, err)
	}
	s.Servers[0].Shutdown()
	if blocks := s.blocksWithPart(); len(blocks) != 1 {
		s.t.Errorf("the part is in %v", blocks)
	}
}

// A read error at startup must stop the server, and lose no data. A directory in place of a block
// file simulates a failing disk.
func TestReadErrorAtStart(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for name, servers := range map[string]int{"single": 1, "cluster": 3} {
		t.Run(name, func(t *testing.T) {
			s := newStoppedSite(t, servers)
			s.must(os.Mkdir(s.path(parts+"msgs/2.blk"), 0o700))
			s.must(os.RemoveAll(s.path(parts + "msgs/index.db")))
			for range 2 {
				if err := s.startAndStop(); !errors.Is(err, natsserver.ErrStart) {
					t.Errorf("StartFile = %v", err)
				}
				if blocks := s.blocksWithPart(); len(blocks) != 1 || blocks[0] != s.path(parts+"msgs/1.blk") {
					t.Fatalf("the part is in %v", blocks)
				}
			}
			s.must(os.Remove(s.path(parts + "msgs/2.blk")))
			s.wantIntact()
		})
	}
}

// link adds the hard links with which releases up to 0.9.0 protected a stream.
func (s stoppedSite) link() {
	s.must(os.MkdirAll(s.path(kept+"msgs"), 0o700))
	for _, file := range []string{"meta.inf", "meta.sum", "msgs/1.blk"} {
		s.must(os.Link(s.path(parts+file), s.path(kept+file)))
	}
}

// A store of 0.9.0 opens whole, whenever that release stopped during its startup.
func TestStoreWithKeptLinks(t *testing.T) {
	t.Parallel()
	for name, missing := range map[string]string{
		"while linking":        kept + "meta.inf",
		"before the first one": kept + "msgs",
		"after linking":        "nothing",
		"while deleting":       parts + "msgs/1.blk",
		"after deleting":       parts,
	} {
		t.Run(name, func(t *testing.T) {
			s := newStoppedSite(t, 1)
			s.link()
			s.must(os.RemoveAll(s.path(missing)))
			s.wantIntact()
		})
	}
}

// If a store of 0.9.0 has a new stream in place of a deleted one, the records of both are kept.
func TestStoreWithReplacedStream(t *testing.T) {
	t.Parallel()
	s := newStoppedSite(t, 1)
	s.link()
	block, err := os.ReadFile(s.path(parts + "msgs/1.blk"))
	s.must(err)
	s.must(os.Remove(s.path(parts + "msgs/1.blk")))
	s.must(os.WriteFile(s.path(parts+"msgs/1.blk"), block, 0o600))
	for range 2 {
		s.must(s.startAndStop())
		if blocks := s.blocksWithPart(); len(blocks) != 2 || !strings.Contains(blocks[0], "riskprop.replaced-") {
			t.Errorf("the parts are in %v", blocks)
		}
	}
}

// If nats-server skips a stream at startup and then fails to recreate it, the files stay in place.
func TestFailedRepair(t *testing.T) {
	t.Parallel()
	s := newStoppedSite(t, 1)
	s.must(os.WriteFile(s.path(parts+"meta.key"), nil, 0o600))
	s.Start(t, 0)
	for range 2 {
		if err := s.prepare(); err == nil || strings.Contains(err.Error(), "deleted") {
			t.Errorf("Prepare = %v, want an error that reports no deletion", err)
		}
	}
	s.Servers[0].Shutdown()
	s.must(os.Remove(s.path(parts + "meta.key")))
	s.wantIntact()
}

// A repaired stream that the operator deletes stays deleted.
func TestRetireAfterRepair(t *testing.T) {
	t.Parallel()
	s := newStoppedSite(t, 1)
	s.must(os.Remove(s.path(parts + "meta.inf")))
	s.Start(t, 0)
	s.must(s.prepare())
	nc, err := jet.Dial(t.Context(), s.URLs(), s.Credentials(servertest.Operator))
	s.must(err)
	defer nc.Close()
	_, err = jet.Delete(t.Context(), nc, servertest.Stream)
	s.must(err)
	s.Servers[0].Shutdown()
	s.must(s.startAndStop())
	if _, err := os.Stat(s.path(parts)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the stream is back: %v", err)
	}
}

// The server removes a deleted stream's directory in the background, so startup must not write to
// it.
func TestStartLeavesADeletedStreamAlone(t *testing.T) {
	t.Parallel()
	s := newStoppedSite(t, 1)
	rest := filepath.Join(s.Config.Servers[0].StoreDir, "jetstream", "UNUSED", "streams", ".OLD")
	s.must(os.MkdirAll(rest, 0o700))
	before := time.Unix(1e9, 0)
	s.must(os.Chtimes(rest, before, before))
	s.must(s.startAndStop())
	info, err := os.Stat(rest)
	s.must(err)
	if !info.ModTime().Equal(before) {
		t.Error("the start has written into the deleted stream")
	}
}
