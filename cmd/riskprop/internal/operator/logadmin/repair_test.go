package logadmin_test

import (
	"context"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// corrupt restarts the server after flipping a bit in the first record of stream whose subject
// contains subject.
func (s *logSite) corrupt(stream, subject string) {
	s.restart(func() {
		s.edit(stream+"/msgs/1.blk", func(text string) string {
			at := strings.Index(text, subject)
			if at < 0 {
				s.t.Fatalf("%s has no record under %s", stream, subject)
			}
			block := []byte(text)
			block[at+100] ^= 1
			return string(block)
		})
	})
}

// wantInOrder checks that one line of text matches all patterns, in that order.
func wantInOrder(t *testing.T, text string, patterns ...string) {
	t.Helper()
	if !regexp.MustCompile(strings.Join(patterns, ".*")).MatchString(text) {
		t.Errorf("want %q in:\n%s", patterns, text)
	}
}

func TestRepairKeepsNewerSessions(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	s.corrupt("RISK-PARTS-bob", ".alice.bob.")
	for _, got := range []clitest.Outcome{s.log(cli.StatusFailed, "backup", "--out=backups", "--keep=1"), s.log(cli.StatusEnded, "check")} {
		wantInOrder(t, got.Stderr, `message \d+ of RISK-PARTS-bob`, "audit export", "key export", "log restore")
	}
	if all := s.backups(); len(all) != 1 || all[0] != s.good {
		t.Error(all)
	}
	wantInOrder(t, s.log(cli.StatusFailed, "restore", "--from=backups").Stderr, "audit export", "key export", "log restore")
	s.lose("store/jetstream/RISKPROP/streams/RISK-PARTS-bob")
	for _, command := range []string{"check", "create"} {
		wantInOrder(t, s.log(cli.StatusEnded, command).Stderr, "audit export", "key export", "log restore")
	}
}

func TestRepairReplacesProbes(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	records := s.Records()
	for subject, status := range map[string]int{
		"risk.note-0123456789ab.keygen.0.all.alice.head": cli.StatusOK,
		"risk.note-0123456789ab.keygen.0.all.alice.0":    cli.StatusFailed,
		"risk.note-2026.keygen.0.all.alice.head":         cli.StatusFailed,
	} {
		s.lose("store")
		got := s.run("doctor", "--json", "--config=oscar.yaml")
		wantInOrder(t, got.Stdout, "log restore", "log create")
		s.log(cli.StatusOK, "create")
		s.mustRun("doctor", "--config=alice.yaml")
		s.must(s.openAs("alice").Append(t.Context(), subject, []byte("x")))
		s.log(status, "restore", "--from=backups")
		if got := s.Records(); (got == records) != (status == cli.StatusOK) {
			t.Errorf("%s: %d records, the backup has %d", subject, got, records)
		}
	}
}

func TestRepairAdviceOfWatch(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	s.corrupt("RISK", ".all.bob.head")
	watch := s.startCommand("log", "watch", "--config=oscar.yaml")
	watch.waitFor("cannot read message")
	watch.waitFor("log check")
}

// Like a party, "audit sessions" and "status" report a gap in the log while they are still
// retrying.
func TestReadersReportGapWhileRetrying(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	s.corrupt("RISK", ".all.bob.head")
	s.Configure("audrey")
	s.Configure("alice")
	s.Write("keys.yaml", "version: 1\nkind: keygen\nsession: keys-2026\nkey_bits: 256\n")
	var readers sync.WaitGroup
	for _, command := range []string{"audit sessions --config=audrey.yaml", "status --config=alice.yaml --session=keys.yaml"} {
		readers.Go(func() {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			out := &testbed.Trigger{Text: "waiting for", Do: func() error { cancel(); return nil }}
			if cli.Run(ctx, s.resolveArgs(strings.Fields(command)...), out, io.Discard); ctx.Err() == nil {
				t.Errorf("%s was silent until it gave up", command)
			}
		})
	}
	readers.Wait()
}
