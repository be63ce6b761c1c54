//go:build !windows

package config

import (
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"
)

func TestOnlyAnonymousPipesMayBeGroupWritable(t *testing.T) {
	files := fstest.MapFS{
		"macOS pipe": {Mode: fs.ModeNamedPipe | 0o660, Sys: &syscall.Stat_t{}},
		"named pipe": {Mode: fs.ModeNamedPipe | 0o660, Sys: &syscall.Stat_t{Dev: 1, Nlink: 1}},
		"unlinked":   {Mode: fs.ModeNamedPipe | 0o660, Sys: &syscall.Stat_t{Dev: 1}},
		"file":       {Mode: 0o660, Sys: &syscall.Stat_t{}},
	}
	for name := range files {
		info, err := files.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := checkPrivate(info); (err == nil) != (name == "macOS pipe") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestCheckMode checks which permissions are accepted on a secret file.
func TestCheckMode(t *testing.T) {
	for _, c := range []struct {
		mode           fs.FileMode
		providedByRoot bool // root owns the file and the process is not root
		ok             bool
	}{
		{0o600, false, true}, {0o400, false, true}, {0o440, false, false}, {0o604, false, false},
		{0o440, true, true}, {0o640, true, true}, {0o460, true, false}, {0o444, true, false}, {0o441, true, false},
	} {
		if err := checkMode(c.mode, c.providedByRoot); (err == nil) != c.ok {
			t.Errorf("mode %04o, handed over: %t: %v", c.mode, c.providedByRoot, err)
		}
	}
}
