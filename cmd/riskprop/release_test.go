package main

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
)

var release = flag.String("release", "", "make the files of a release, such as v0.1.0, in testdata/releases")

// TestReleases: this version reads what each release has written, and comes to the same results.
// The files of a release are made by
//
//	go test ./cmd/riskprop -run Releases -release v0.1.0
//
// immediately before it, and stay as they are from then on.
func TestReleases(t *testing.T) {
	const releases = "testdata/releases"
	if *release != "" {
		folder, err := filepath.Abs(filepath.Join(releases, *release))
		if err != nil {
			t.Fatal(err)
		}
		t.Run("make", func(t *testing.T) {
			runScripts(t, testscript.Params{Files: []string{releases + "/make.txtar"}}, func(env *testscript.Env) error {
				env.Setenv("RELEASE", folder)
				return os.RemoveAll(folder)
			})
		})
	}
	folders, err := filepath.Glob(releases + "/v*")
	if err != nil || len(folders) == 0 {
		t.Fatal(folders, err)
	}
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			port, err := linktest.FreePorts(1)
			if err != nil {
				t.Fatal(err)
			}
			runScripts(t, testscript.Params{Files: []string{releases + "/read.txtar"}}, func(env *testscript.Env) error {
				env.Setenv("PORT", strconv.Itoa(port))
				return copyRelease(env.WorkDir, folder, port)
			})
		})
	}
}

// copyRelease copies the files of a release for their owner alone, with another port of the server.
func copyRelease(to, from string, port int) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rest, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.MkdirAll(filepath.Join(to, rest), 0o700)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if filepath.Ext(path) == ".yaml" {
			data = bytes.ReplaceAll(data, []byte(":4222"), fmt.Append(nil, ":", port))
		}
		return os.WriteFile(filepath.Join(to, rest), data, 0o600)
	})
}
