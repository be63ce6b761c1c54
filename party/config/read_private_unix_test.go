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
