package usage

import (
	"os/exec"
	"testing"
)

// TestUsage checks that the reported CPU time and peak memory are plausible.
func TestUsage(t *testing.T) {
	if cpu := CPU(); cpu <= 0 || cpu > 1000 {
		t.Errorf("%v s of CPU", cpu)
	}
	before := Peak()
	ballast := make([]byte, before+64<<20)
	for i := range ballast {
		ballast[i] = 1
	}
	if after := Peak(); before < 1<<20 || after < before+32<<20 || after > 100*before+1<<30 {
		t.Errorf("a peak of %d, and then of %d with %d more", before, after, len(ballast))
	}
	if _, own := self(); own < before+32<<20 || own > 100*before+1<<30 {
		t.Errorf("a peak of %d in the other count", own)
	}
	child := exec.Command("go", "version")
	if err := child.Run(); err != nil {
		t.Fatal(err)
	}
	if cpu, peak := Of(child.ProcessState); cpu <= 0 || cpu > 100 || peak < 1<<20 {
		t.Errorf("a child with %v s of CPU and a peak of %d", cpu, peak)
	}
}
