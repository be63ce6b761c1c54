package archive_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
)

func create(t *testing.T, path string, documents []archive.Document) *archive.Writer {
	t.Helper()
	w, err := archive.Create(path, documents)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.Close() })
	return w
}

// An export that was closed before it finished resumes with the next record.
func TestResumeAfterClose(t *testing.T) {
	c := sample()
	want := mustReadFile(t, write(t, c))
	path := filepath.Join(t.TempDir(), "file")
	for i, r := range c.records {
		w := create(t, path, c.documents)
		if (i > 0 && !w.Has(c.records[i-1].Subject)) || w.Has(r.Subject) {
			t.Errorf("the file does not end before record %d", i)
		}
		if err := errors.Join(w.Add(r), w.Close()); err != nil {
			t.Fatal(err)
		}
	}
	finish(t, create(t, path, c.documents), nil)
	if !bytes.Equal(mustReadFile(t, path), want) {
		t.Error("an export in parts gives other bytes than one in one go")
	}
}

// An export killed at any point resumes after the last complete record. Adding records that it
// already contains is harmless.
func TestResumeAfterCrash(t *testing.T) {
	c := sample()
	want := mustReadFile(t, write(t, c))
	for size := len(want); size >= 0; size -= 317 {
		for _, rest := range []string{"", "not written yet"} {
			path := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(path+".part", append(want[:size:size], rest...), 0o600); err != nil {
				t.Fatal(err)
			}
			finish(t, create(t, path, c.documents), c.records)
			if !bytes.Equal(mustReadFile(t, path), want) {
				t.Errorf("an export that was interrupted after %d bytes gives other bytes", size)
			}
		}
	}
}

// An unfinished export is discarded, not resumed, if its documents differ from the new ones.
func TestDifferentDocumentsRestartExport(t *testing.T) {
	c := sample()
	for name, documents := range map[string][]archive.Document{
		"none": nil, "fewer": c.documents[:1], "other data": {{Name: "consortium.yaml", Data: []byte("x")}, c.documents[1]},
	} {
		path := filepath.Join(t.TempDir(), "file")
		w := create(t, path, documents)
		if err := errors.Join(w.Add(c.records[0]), w.Close()); err != nil {
			t.Fatal(err)
		}
		w = create(t, path, c.documents)
		if w.Has(c.records[0].Subject) {
			t.Errorf("%s: the export goes on with another one", name)
		}
		finish(t, w, c.records)
		if !bytes.Equal(mustReadFile(t, path), mustReadFile(t, write(t, c))) {
			t.Errorf("%s: something is left of the first export", name)
		}
	}
}

func TestNothingIsOverwritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	early := create(t, path, nil)
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, late := archive.Create(path, nil)
	for name, err := range map[string]error{"Finish": early.Finish(), "Create": late} {
		if !errors.Is(err, fs.ErrExist) || !strings.Contains(err.Error(), path+" already exists and will not be overwritten") {
			t.Errorf("%s = %v", name, err)
		}
	}
	if got := mustReadFile(t, path); string(got) != "old" {
		t.Errorf("the file holds %q", got)
	}
	// The export is not lost: it can be finished once the name is free.
	if err := errors.Join(os.Remove(path), early.Finish()); err != nil {
		t.Fatal(err)
	}
	if _, err := read(path); err != nil {
		t.Error(err)
	}
}

func TestOneExportAtATime(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	create(t, path, nil)
	if _, err := archive.Create(path, nil); err == nil || !strings.Contains(err.Error(), "another export") {
		t.Errorf("a second export: %v", err)
	}
}

// If an export is killed just before it removes the .part file, that file remains as a hard link to
// the finished archive. A later export must not write to it.
func TestLeftoverLinkToFinishedArchive(t *testing.T) {
	finished := write(t, sample())
	want := mustReadFile(t, finished)
	path := filepath.Join(filepath.Dir(finished), "other")
	if err := os.Link(finished, path+".part"); err != nil {
		t.Fatal(err)
	}
	finish(t, create(t, path, nil), nil)
	if !bytes.Equal(mustReadFile(t, finished), want) {
		t.Error("a finished file was changed")
	}
}

func TestAddRefuses(t *testing.T) {
	const head, other = "risk.s.keygen.0.all.a.head", "risk.s.keygen.0.all.c.head"
	path := filepath.Join(t.TempDir(), "file")
	w := create(t, path, nil)
	good := []bus.Record{{Seq: 5, Subject: head, Data: []byte("1")}, {Subject: "b", Data: []byte("2")}}
	for _, r := range good {
		if w.Has(r.Subject) {
			t.Errorf("an empty file has %s", r.Subject)
		}
		if err := w.Add(r); err != nil || !w.Has(r.Subject) {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		record bus.Record
		want   string
	}{
		"other data":            {bus.Record{Seq: 5, Subject: head, Data: []byte("x")}, head + ": subject already holds other data"},
		"another number":        {bus.Record{Seq: 6, Subject: head, Data: []byte("1")}, head + ": subject already holds other data"},
		"no number":             {bus.Record{Subject: head, Data: []byte("1")}, head + ": subject already holds other data"},
		"other data of a part":  {bus.Record{Subject: "b", Data: []byte("x")}, "b: subject already holds other data"},
		"a number that is used": {bus.Record{Seq: 5, Subject: other, Data: []byte("1")}, "head 5 (" + other + ") comes after head 5"},
		"a lower number":        {bus.Record{Seq: 4, Subject: other, Data: []byte("1")}, "head 4 (" + other + ") comes after head 5"},
		"a head without one":    {bus.Record{Subject: other, Data: []byte("1")}, other + " is a head, but has no sequence number"},
		"a part with a number":  {bus.Record{Seq: 6, Subject: "c", Data: []byte("1")}, "c is a part, but has the sequence number 6"},
		"no data":               {bus.Record{Subject: "c"}, "record c has 0 bytes"},
		"a filter":              {bus.Record{Subject: "*", Data: []byte("1")}, "want only letters"},
	} {
		if err := w.Add(c.record); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	finish(t, w, good) // adding the same records again is harmless
	if got, err := read(path); err != nil || len(got.records) != len(good) {
		t.Errorf("read %v, %v", got, err)
	}
	if err := w.Add(bus.Record{Subject: "z", Data: []byte("1")}); err == nil {
		t.Error("a finished file takes a record")
	}
}

func TestCreateRefusesDocuments(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for name, documents := range map[string][]archive.Document{
		"a folder":  {{Name: "a/b"}},
		"twice":     {{Name: "a"}, {Name: "a"}},
		"too many":  make([]archive.Document, 65),
		"too large": {{Name: "a", Data: make([]byte, 1<<20+1)}},
	} {
		if _, err := archive.Create(path, documents); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := os.Stat(path + ".part"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file is left: %v", err)
	}
}
