package store_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"riskprop/party/bank/store"
)

// A process that holds a session's lock keeps others out of that session alone, until it is killed.
func TestKilledTwinLeavesNoLock(t *testing.T) {
	const variable = "RISKPROP_TEST_LOCKED_STATE"
	if state := os.Getenv(variable); state != "" { // this is the child process
		unlock, err := store.Bank{Name: "alice", State: state}.LockSession("run")
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		fmt.Println("locked")
		_, _ = io.Copy(io.Discard, os.Stdin) // blocks until the parent kills this process, or dies
		return
	}
	bank := store.Bank{Name: "alice", State: t.TempDir()}
	try := func(session string) error {
		unlock, err := bank.LockSession(session)
		if err == nil {
			unlock()
		}
		return err
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+bank.State)
	_, inErr := child.StdinPipe()
	out, outErr := child.StdoutPipe()
	if err := errors.Join(inErr, outErr, child.Start()); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "locked\n" {
		t.Fatalf("the child printed %q: %v", line, err)
	}
	if err := try("run"); !errors.Is(err, store.ErrLocked) {
		t.Errorf("while the child runs: got %v, want %v", err, store.ErrLocked)
	}
	if err := try("other"); err != nil {
		t.Errorf("another session: %v", err)
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = child.Wait() // reports the kill
	if err := try("run"); err != nil {
		t.Errorf("after the kill: %v", err)
	}
}
