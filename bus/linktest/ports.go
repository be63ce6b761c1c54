package linktest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync/atomic"
	"syscall"
)

// Ports are chosen below the ephemeral range, so that the system does not assign a stopped server's
// port to another socket.
const firstPort, portCount = 10000, 20000

var (
	portOffset = rand.Int64N(portCount) // random start, to make collisions between processes unlikely
	portsTaken atomic.Int64
)

// FreePorts returns the first of n consecutive unused ports. Within a process, it cycles through
// the whole range before reusing a port.
func FreePorts(n int) (int, error) {
	for range 1000 {
		end := portOffset + portsTaken.Add(int64(n))
		if first := firstPort + int((end-int64(n))%portCount); portsAreFree(first, n) {
			return first, nil
		}
	}
	return 0, fmt.Errorf("there are no %d free ports in a row", n)
}

// portsAreFree reports whether the n ports starting at first are all unused.
func portsAreFree(first, n int) bool {
	// Block forks, because a child would inherit the test listener and hold its port until exec.
	// This is limited to Linux: on some systems net.Listen takes ForkLock itself, and taking it
	// twice can deadlock.
	if runtime.GOOS == "linux" {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	for port := first; port < first+n; port++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return false
		}
		_ = l.Close() // no connection was accepted, so a close error loses no data
	}
	return true
}
