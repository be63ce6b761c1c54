package linktest

import (
	"os/exec"
	"sync"
	"testing"
)

func TestProbeLeavesThePortFreeWhileChildrenStart(t *testing.T) {
	// Start one child in advance: the first time, Go forks without holding ForkLock to probe for
	// pidfd support.
	if err := exec.Command("true").Run(); err != nil {
		t.Fatal(err)
	}
	port, err := FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	var children sync.WaitGroup
	t.Cleanup(children.Wait)
	children.Go(func() {
		for t.Context().Err() == nil {
			if err := exec.Command("true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for i := range 500 {
		if !portsAreFree(port, 1) {
			t.Fatalf("the port is in use after %d probes", i)
		}
	}
}
