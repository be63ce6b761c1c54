package sent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"testing"

	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/store"
	"riskprop/schema"
)

// openTwin opens alice's watermark in the folder state. It also returns her machine in round 0,
// with a transcript that depends on history.
func openTwin(t *testing.T, state string, history int) (*Watermark, *party.Machine) {
	t.Helper()
	roster, ids, err := partytest.Identities("alice", "bob", fmt.Sprint("charlie", history))
	if err != nil {
		t.Fatal(err)
	}
	manifest := schema.KeygenManifest{Version: schema.ManifestVersion, Session: "keys", Roster: roster.Digest(),
		KeyBits: 256, Threshold: 1, Kappa: 40, Batch: 8, TrialTo: 1000}
	m, err := keygen.NewMachine(manifest, roster, ids[0], [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	member := &client.Client{Config: &config.Party{Name: "alice", State: state, Log: "RISK"}}
	w, err := OpenWatermark(member, &config.Session{Kind: schema.Keygen, ID: "keys"}, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	return w, m
}

// Twins that advance at the same moment are admitted if and only if they have the stored history,
// also when they ask again.
func TestConcurrentTwinsAdmitOneHistory(t *testing.T) {
	const twins, histories = 8, 4
	for range 10 {
		state := t.TempDir()
		watermarks, machines := make([]*Watermark, twins), make([]*party.Machine, twins)
		for i := range twins {
			watermarks[i], machines[i] = openTwin(t, state, i%histories)
		}
		errs := make([]error, twins)
		var all sync.WaitGroup
		for i, w := range watermarks {
			all.Go(func() { errs[i] = w.Advance(t.Context(), machines[i]) })
		}
		all.Wait()
		stored, err := watermarks[0].read()
		if err != nil {
			t.Fatal(err)
		}
		for i, w := range watermarks {
			var want error
			if _, transcript := machines[i].Position(); transcript != stored.transcript {
				want = party.ErrSplit
			}
			if again := w.Advance(t.Context(), machines[i]); !errors.Is(errs[i], want) || !errors.Is(again, want) {
				t.Errorf("twin %d: got %v and then %v, want %v", i, errs[i], again, want)
			}
		}
	}
}

// A party that waits for a frozen twin's lock can be interrupted, and advances once it is free.
func TestWaitForTheLockEndsWithTheContext(t *testing.T) {
	w, m := openTwin(t, t.TempDir(), 0)
	unlock, err := w.file.Lock()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := w.Advance(ctx, m); !errors.Is(err, context.Canceled) || store.Exists(w.file.Path) {
		t.Errorf("got %v, want %v and no watermark", err, context.Canceled)
	}
	unlock()
	if err := w.Advance(t.Context(), m); err != nil {
		t.Errorf("after the twin has ended: %v", err)
	}
}

// A process that is killed while it holds the lock does not block its successor.
func TestKilledTwinLeavesNoLock(t *testing.T) {
	const variable = "RISKPROP_TEST_LOCKED_STATE"
	if state := os.Getenv(variable); state != "" { // this is the child process
		w, _ := openTwin(t, state, 0)
		unlock, err := w.lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		fmt.Println("locked")
		_, _ = io.Copy(io.Discard, os.Stdin) // blocks until the parent kills this process, or dies
		return
	}
	state := t.TempDir()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+state)
	_, inErr := child.StdinPipe()
	out, outErr := child.StdoutPipe()
	if err := errors.Join(inErr, outErr, child.Start()); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "locked\n" {
		t.Fatalf("the child printed %q: %v", line, err)
	}
	w, m := openTwin(t, state, 0)
	if _, err := w.file.Lock(); !errors.Is(err, store.ErrLocked) {
		t.Errorf("while the child runs: got %v, want %v", err, store.ErrLocked)
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = child.Wait() // reports the kill
	if err := w.Advance(t.Context(), m); err != nil {
		t.Errorf("after the kill: %v", err)
	}
}
