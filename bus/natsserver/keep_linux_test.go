package natsserver_test

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// dropCapabilities drops the current thread's capabilities, so that file permissions apply even to
// root. The thread stays locked and exits with the test.
func dropCapabilities(t *testing.T) {
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		t.Fatal(err)
	}
}

// Startup must fail if the server cannot read or write a file or directory in its store, such as
// one left behind by root.
func TestInaccessibleStoreFailsStartup(t *testing.T) {
	t.Parallel()
	s := newStoppedSite(t, 1)
	for _, c := range []struct {
		name string
		mode fs.FileMode
	}{
		{parts + "msgs/1.blk", 0}, {parts + "msgs/1.blk", 0o400}, {parts + "meta.inf", 0},
		{parts + "msgs", 0}, {parts + "msgs", 0o500}, {parts, 0o500},
		{"streams/RISK/obs/alice/meta.inf", 0}, {"streams", 0o300}, {".", 0},
	} {
		t.Run(c.name+" "+c.mode.String(), func(t *testing.T) {
			dropCapabilities(t)
			path := s.path(c.name)
			if err := os.Chmod(path, c.mode); err != nil {
				t.Fatal(err)
			}
			if err := s.startAndStop(); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), path) {
				t.Errorf("StartFile = %v", err)
			}
			if err := os.Chmod(path, 0o700); err != nil {
				t.Fatal(err)
			}
		})
	}
	s.wantIntact()
}
