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
