package linktest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"syscall"
)

// All ports are below the ephemeral range, so that the system does not assign a stopped server's
// port to another socket.
const (
	firstPort, portCount = 10000, 20000

	blockSize     = 100   // number of ports that a process reserves at once
	firstLockPort = 31000 // the process that listens on firstLockPort+i owns block i
)

var processPorts = portAllocator{next: rand.IntN(portCount)}

// FreePorts returns the first of n consecutive unused ports. No other process gets them from
// FreePorts until this one exits. Within a process, it cycles through all available ports before
// reusing one.
func FreePorts(n int) (int, error) { return processPorts.take(n) }

// A portAllocator hands out the ports of one process. Probing a port is not enough, because it also
// looks free before its server starts and while that restarts, and go test runs several packages at
// once. So the allocator locks each block that it uses, and the system unlocks it on exit.
type portAllocator struct {
	mu    sync.Mutex
	next  int                  // offset from firstPort of the next port to try
	locks map[int]net.Listener // by block number
}

func (a *portAllocator) take(n int) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for range portCount {
		offset := a.next
		a.next = (offset + max(n, 1)) % portCount
		if a.lock(offset, n) && portsAreFree(firstPort+offset, n) {
			return firstPort + offset, nil
		}
	}
	return 0, fmt.Errorf("there are no %d free ports in a row", n)
}

// lock locks the blocks of the n ports starting at offset, and reports whether it holds them all.
func (a *portAllocator) lock(offset, n int) bool {
	for block := offset / blockSize; block*blockSize < offset+n; block++ {
		if a.locks[block] != nil {
			continue
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", firstLockPort+block))
		if err != nil {
			return false
		}
		if a.locks == nil {
			a.locks = make(map[int]net.Listener)
		}
		a.locks[block] = l
	}
	return true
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
