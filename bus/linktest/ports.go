package linktest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync/atomic"
	"syscall"
)

// The ports lie below the ephemeral range, from which the system would give them to other sockets
// while their server is down.
const firstPort, portCount = 10000, 20000

var (
	portOffset = rand.Int64N(portCount) // keeps processes apart
	portsTaken atomic.Int64
)

// FreePorts returns the first of n consecutive ports on which nobody listens. A process gets a port
// again only after all the others.
func FreePorts(n int) (int, error) {
	for range 1000 {
		end := portOffset + portsTaken.Add(int64(n))
		if first := firstPort + int((end-int64(n))%portCount); free(first, n) {
			return first, nil
		}
	}
	return 0, fmt.Errorf("there are no %d free ports in a row", n)
}

// free reports whether nobody listens on n ports from the first one on.
func free(first, n int) bool {
	// A child that is forked meanwhile would keep the port in use until its exec. On some other
	// systems net.Listen takes this lock itself, and taking it twice can deadlock.
	if runtime.GOOS == "linux" {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	for port := first; port < first+n; port++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return false
		}
		_ = l.Close() // nobody has connected
	}
	return true
}
