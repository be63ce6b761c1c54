package main

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

var release = flag.String("release", "", "make the files of a release, such as v0.4.0, in testdata/releases")

// TestReleases checks that this version reads the files written by each release and produces the
// same results. Generate a release's fixtures with
//
//	go test ./cmd/riskprop -run Releases -release v0.4.0 \
//		-ldflags "-X riskprop/party/config.version=0.4.0"
//
// immediately before releasing, and never change them afterwards.
func TestReleases(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	const releases = "testdata/releases"
	if *release != "" {
		if version := strings.TrimPrefix(*release, "v"); config.Build() != version {
			t.Fatalf(`the files would record the version %q: add -ldflags "-X riskprop/party/config.version=%s"`, config.Build(), version)
		}
		folder, err := filepath.Abs(filepath.Join(releases, *release))
		if err != nil {
			t.Fatal(err)
		}
		makeRelease(t, releases+"/make.txtar", folder, folder, 1_200_000)
		makeRelease(t, releases+"/make6.txtar", folder, folder+"/invited", 2_400_000)
		makeRelease(t, releases+"/makemonths.txtar", folder, folder+"/months", 4_000_000)
		makeRelease(t, releases+"/makeshared.txtar", folder, folder+"/shared", 2_500_000)
	}
	folders, err := filepath.Glob(releases + "/v*")
	if err != nil || len(folders) == 0 {
		t.Fatal(folders, err)
	}
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			t.Parallel()
			scripts := []string{releases + "/read.txtar"}
			if filepath.Base(folder) != "v0.1.0" { // the only release without protocol 5
				scripts = append(scripts, releases+"/read5.txtar", "testdata/compat/requests.txtar")
			}
			if _, err := os.Stat(folder + "/invited"); err == nil { // release 0.3.0 and later
				scripts = append(scripts, releases+"/read6.txtar")
			}
			if _, err := os.Stat(folder + "/months"); err == nil { // release 0.4.0 and later
				scripts = append(scripts, releases+"/readmonths.txtar")
			}
			if _, err := os.Stat(folder + "/shared"); err == nil { // release 0.5.0 and later
				scripts = append(scripts, releases+"/readshared.txtar")
			}
			if long.Sampled() && *release == "" {
				// Skip the protocol scripts, whose encrypted files take a second each to open.
				scripts = slices.DeleteFunc(scripts, regexp.MustCompile(`/read\d*\.txtar$`).MatchString)
			}
			if len(scripts) == 0 {
				long.Test(t)
			}
			runScripts(t, testscript.Params{Files: scripts}, func(env *testscript.Env) error {
				port, err := linktest.FreePorts(1)
				if err != nil {
					return err
				}
				env.Setenv("PORT", strconv.Itoa(port))
				return copyRelease(env.WorkDir, folder, port)
			})
		})
	}
}

// makeRelease runs script to write release fixtures to outDir. Key generation takes a random number
// of rounds, all of which are recorded, so it retries until the files fit in maxBytes.
func makeRelease(t *testing.T, script, release, outDir string, maxBytes int64) {
	write := func(t *testing.T) {
		port := clitest.FreePorts(t, 1)
		runScripts(t, testscript.Params{Files: []string{script}}, func(env *testscript.Env) error {
			env.Setenv("RELEASE", release)
			env.Setenv("PORT", strconv.Itoa(port))
			return os.RemoveAll(outDir)
		})
	}
	for t.Run("make", write) && folderSize(t, outDir) > maxBytes {
		t.Logf("the files take %d bytes, and may take %d: making them again", folderSize(t, outDir), maxBytes)
	}
}

// folderSize returns the total size in bytes of the files under folder.
func folderSize(t *testing.T, folder string) (size int64) {
	t.Helper()
	err := filepath.Walk(folder, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			size += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return size
}

// copyRelease copies a release's fixtures with owner-only permissions, and sets the server port in
// the YAML files to port.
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
