package export

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger/warning"
	_ "riskprop/party/partytest/hermetic"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestList(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, text := range map[string]string{"e/a.csv": "1", "e/a/b.csv": "22", "e/_SUCCESS": "", "far/c.csv": "333",
		"empty/.gitkeep": "", "empty/day=1/part-00000.csv": ""} {
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
	}
	must(t, os.Symlink("../far", "e/linked"))
	for dir, want := range map[string]string{"e": "a/b.csv=2 a.csv=1 linked/c.csv=3 ", "empty": "", "missing": ""} {
		files, err := List(dir)
		got := ""
		for _, f := range files {
			got += fmt.Sprintf("%s=%d ", f.Name, f.Size)
			if info, err := os.Stat(filepath.Join(dir, f.Name)); err != nil || !info.ModTime().Equal(f.ModTime) {
				t.Errorf("%v: %v", f, err)
			}
		}
		if err != nil || got != want {
			t.Errorf("%s: %q, %v", dir, got, err)
		}
	}
	must(t, os.RemoveAll("far"))
	for _, dir := range []string{"e", "e/linked"} {
		if _, err := List(dir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

func TestFailingChild(t *testing.T) {
	for script, want := range map[string]string{
		`echo ACCOUNT; echo ACCOUNT >&2; kill -9 $$`: "killed",
		`exit 2`: "different release",
		`echo '{"version":2,"body":["ACCOUNT"]}'; exit 1`:           "different release",
		`echo '{"version":1,"body":{}}'; exit 1`:                    "status 1",
		`echo '{"version":1,"body":{"read":"ACCOUNT"}}'`:            "no valid reply",
		`echo '{"version":1,"body":{"kept":1}}'`:                    "no valid reply",
		`yes ' '; exit 0`:                                           "no valid reply",
		`yes '{"version":1,"percent":1}'; exit 0`:                   "no valid reply",
		`echo '{"version":1,"percent":101}{"version":1,"body":{}}'`: "no valid reply",
		`exit 0`: "no valid reply",
	} {
		program := filepath.Join(t.TempDir(), "child")
		must(t, os.WriteFile(program, []byte("#!/bin/sh\n"+script), 0o700))
		_, err := Prepare(t.Context(), program, Request{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "ACCOUNT") {
			t.Errorf("%s: %v", script, err)
		}
	}
}

func TestServeStopsWhenInputCloses(t *testing.T) {
	var out bytes.Buffer
	stuck := func(context.Context, Request) Reply {
		<-t.Context().Done()
		return Reply{}
	}
	err := Serve(t.Context(), strings.NewReader(`{"version":1,"body":{}}`), &out, stuck)
	if err == nil || out.Len() > 0 {
		t.Errorf("%q, %v", &out, err)
	}
}

func TestServeRefusesAnotherVersion(t *testing.T) {
	var out bytes.Buffer
	err := Serve(t.Context(), strings.NewReader(`{"version":2,"body":7}`), &out, nil)
	reply, unread := receive[Reply](&out, nil)
	if !errors.Is(err, errVersion) || unread != nil || reply.Error == "" {
		t.Errorf("%v, %v, %v", reply, err, unread)
	}
}

func TestLongestReplyFits(t *testing.T) {
	in, parent := io.Pipe()
	defer parent.Close()
	go func() { _ = send(parent, Request{Bank: "bob"}) }()
	var out bytes.Buffer
	long := strings.Repeat("\x00", 2*maxText)
	must(t, Serve(t.Context(), in, &out, func(_ context.Context, r Request) Reply {
		warnings := slices.Repeat(warning.List{warning.New(warning.Data, "%s", long)}, 1000)
		return Reply{Warnings: append(warnings, warning.New(warning.Data, "%s", r.Bank)), Error: long}
	}))
	reply, err := receive[Reply](&out, nil)
	if err != nil || slices.Index(reply.Warnings.Texts(), "bob") != maxWarnings {
		t.Errorf("%d warnings, %v", len(reply.Warnings), err)
	}
}

func TestListIncludesSkipsOrAwaitsFiles(t *testing.T) {
	const table = "from,to,amount\nA,B,1\n"
	for _, c := range []struct {
		names, text string
		files       int
		err         error
	}{
		{"b.csv b.csv.done b.ok b.csv.20261130 b.csv.part1 b.part.csv b.csv.bak done/b.csv", table, 2, nil},
		{"b.csv payments done.csv", "", 2, nil},
		{"b.csv.gz.done", "\x1f\x8b\x08\x00", 2, nil},
		{"a.csv.done A.OK _READY .done a.trg Desktop.ini .gitignore a.csv:Zone.Identifier", "", 1, nil},
		{"a.ctl a.csv.done SHA256SUMS a.csv.sha512 README.txt", "a.csv;28;1200.50\r\nend\r\n", 1, nil},
		{"__MACOSX/._a.csv .snapshot/daily/a.csv ..2026_11_03_10_00_00.1/a.csv ..data/a.csv .a.csv.swp", table, 1, nil},
		{"b.csv.filepart B.CSV.PART b.csv.1a2b3c4d.partial .b.csv.Gv4H3x .~tmp~/b.csv b.csv.6eF5b5da b.csv.lock " +
			".azDownload-7-b.csv b.tmp/b.csv _temporary/0/b.csv _started_7 day=1/b.csv_.gstmp",
			table, 1, ErrUnfinished},
	} {
		for name := range strings.FieldsSeq(c.names) {
			t.Chdir(t.TempDir())
			must(t, os.MkdirAll(filepath.Dir(name), 0o700))
			must(t, os.WriteFile(name, []byte(c.text), 0o600))
			must(t, os.WriteFile("a.csv", []byte(table), 0o600))
			if files, err := List("."); len(files) != c.files || !errors.Is(err, c.err) {
				t.Errorf("%s: %v, %v", name, files, err)
			}
		}
	}
}

// A stray file is read under any other name, so the advice must be to move it away.
func TestAdviceAboutStrayFiles(t *testing.T) {
	for _, stray := range []string{"payments.csv.bak", "payments.csv.tmp", ".payments.csv"} {
		dir := t.TempDir()
		for _, name := range []string{"payments.csv", stray} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte("a,b,c\n1,2,3\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := List(dir); err == nil || !strings.HasSuffix(err.Error(), "move it out of the export") {
			t.Errorf("%s: %v", stray, err)
		}
		if err := os.Rename(filepath.Join(dir, stray), filepath.Join(t.TempDir(), stray)); err != nil {
			t.Fatal(err)
		}
		if files, err := List(dir); err != nil || len(files) != 1 {
			t.Errorf("without %s: %v, %v", stray, files, err)
		}
	}
}
