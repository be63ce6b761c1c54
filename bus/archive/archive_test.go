package archive_test

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/archive"
)

var rewrite = flag.Bool("rewrite", false, "write the golden file anew")

// contents holds the documents and records of an archive.
type contents struct {
	documents []archive.Document
	records   []bus.Record
}

// sample returns contents that cover the edge cases: records with and without timestamps, sequence
// gaps, parts, a maximum-length subject and a sequence number with more than 12 digits.
func sample() contents {
	stored := time.Date(2026, 3, 1, 9, 30, 0, 0, time.UTC)
	const rest = ".keygen.0.all.alice.head"
	return contents{
		documents: []archive.Document{{"consortium.yaml", []byte("members: [alice, bob]\n")}, {"empty.txt", []byte{}}},
		records: []bus.Record{
			{Seq: 3, Subject: "risk.s" + rest, Data: []byte("first"), Time: stored},
			{Subject: "risk.s.keygen.0.bob.alice.part", Data: bytes.Repeat([]byte{0}, 512)},
			{Seq: 4, Subject: "risk." + strings.Repeat("x", 512-len("risk."+rest)) + rest, Data: []byte{0}, Time: stored.Add(123456789)},
			{Seq: 1e12, Subject: "risk.log" + rest, Data: bytes.Repeat([]byte("y"), 513)},
			{Subject: "parts", Data: []byte("last")},
		},
	}
}

// write writes c to a new file and returns its path.
func write(t testing.TB, c contents) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.tar.gz")
	w, err := archive.Create(path, c.documents)
	if err != nil {
		t.Fatal(err)
	}
	finish(t, w, c.records)
	return path
}

func finish(t testing.TB, w *archive.Writer, records []bus.Record) {
	t.Helper()
	for _, r := range records {
		if err := w.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(w.Finish(), w.Close()); err != nil {
		t.Fatal(err)
	}
}

// read returns the contents of the archive at path. It includes only documents whose names occur in
// sample.
func read(path string) (c contents, err error) {
	log, err := archive.Open(path, func(r bus.Record) error {
		r.Data = bytes.Clone(r.Data)
		c.records = append(c.records, r)
		return nil
	})
	if err != nil {
		return contents{}, err
	}
	for _, d := range sample().documents {
		if data := log.Document(d.Name); data != nil {
			c.documents = append(c.documents, archive.Document{Name: d.Name, Data: data})
		}
	}
	return c, log.Close()
}

func mustReadFile(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestRoundTrip(t *testing.T) {
	path := write(t, sample())
	if got, err := read(path); err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("read %v, %v", got, err)
	}
	if !bytes.Equal(mustReadFile(t, path), mustReadFile(t, write(t, sample()))) {
		t.Error("the same contents give other bytes")
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("mode %v, %v", info, err)
	}
	left, err := os.ReadDir(filepath.Dir(path))
	if err != nil || len(left) != 1 {
		t.Errorf("the folder holds %v, %v", left, err)
	}
}

// Archives must remain readable for many years. The golden file pins the format of the first
// release.
func TestGolden(t *testing.T) {
	const golden = "testdata/golden.tar.gz"
	if *rewrite {
		if err := os.WriteFile(golden, mustReadFile(t, write(t, sample())), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := read(golden); err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("read %v, %v", got, err)
	}
}

// TestTar reads an archive with the system's tar command. It omits the longest subject, which
// exceeds the name length limit of most file systems.
func TestTar(t *testing.T) {
	c := sample()
	c.records = append(c.records[:2], c.records[3:]...)
	path := write(t, c)
	run := func(args ...string) string {
		t.Helper()
		command := exec.Command("tar", args...)
		command.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C")
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("tar %q: %v: %s", args, err, output)
		}
		return string(output)
	}
	names := []string{
		"consortium.yaml", "empty.txt", "log/000000000003/risk.s.keygen.0.all.alice.head",
		"parts/risk.s.keygen.0.bob.alice.part", "log/1000000000000/risk.log.keygen.0.all.alice.head", "parts/parts",
	}
	if got := strings.Fields(run("tzf", path)); !reflect.DeepEqual(got, names) {
		t.Errorf("tar lists %q", got)
	}
	folder := t.TempDir()
	run("xzf", path, "-C", folder)
	head, err := os.Stat(filepath.Join(folder, names[2]))
	if err != nil {
		t.Fatal(err)
	}
	if got := head.ModTime().UTC().Format("2006-01-02 15:04"); got != "2026-03-01 09:30" {
		t.Errorf("tar extracts the modification time %s", got)
	}
	for i, r := range c.records {
		if !bytes.Equal(mustReadFile(t, filepath.Join(folder, names[i+2])), r.Data) {
			t.Errorf("tar extracts other bytes for %s", names[i+2])
		}
	}
}
