package linktest

import (
	"net"
	"strconv"
	"testing"
)

func TestFreePorts(t *testing.T) {
	first, err := FreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	// Reserved ports are not handed out again, even before anything listens on them.
	for range 20 {
		if port, err := FreePorts(1); err != nil || (first <= port && port < first+6) || port >= 32768 {
			t.Fatalf("after %d to %d: %d, %v", first, first+5, port, err)
		}
	}
	for port := first; port < first+6; port++ {
		l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
	if portsAreFree(first, 1) {
		t.Errorf("%d is not free", first)
	}
}

// Two allocators represent two processes that start at the same port, and whose servers are not
// listening yet.
func TestProcessesNeverShareAPort(t *testing.T) {
	for _, n := range []int{1, 3, blockSize + 1} {
		allocators := []*portAllocator{{}, {}}
		taken := make(map[int]bool)
		for i := range 2 + 2*blockSize/n { // enough for each to need a second block
			first, err := allocators[i%2].take(n)
			if err != nil {
				t.Fatal(err)
			}
			for port := first; port < first+n; port++ {
				if taken[port] {
					t.Fatalf("taking %d ports at a time: got %d twice", n, port)
				}
				taken[port] = true
			}
		}
		for _, a := range allocators {
			for _, l := range a.locks {
				if err := l.Close(); err != nil {
					t.Error(err)
				}
			}
		}
	}
}
