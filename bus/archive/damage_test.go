package archive_test

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/party/partytest/long"
)

// gunzipMembers returns the decompressed content of each gzip member of file.
func gunzipMembers(t testing.TB, file []byte) (members [][]byte) {
	t.Helper()
	in := bufio.NewReader(bytes.NewReader(file))
	for {
		r, err := gzip.NewReader(in)
		if err == io.EOF {
			return members
		}
		if err != nil {
			t.Fatal(err)
		}
		r.Multistream(false)
		plain, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, plain)
	}
}

// gzipMembers returns a file with one gzip member per argument. Unlike archive.Create, it
// compresses the data.
func gzipMembers(members ...[]byte) []byte {
	var file bytes.Buffer
	w := gzip.NewWriter(nil)
	for _, plain := range members {
		w.Reset(&file)
		w.Write(plain) // writing to a bytes.Buffer cannot fail
		w.Close()
	}
	return file.Bytes()
}

// tarEntry encodes header and data as a tar entry.
func tarEntry(t testing.TB, header tar.Header, data string) []byte {
	t.Helper()
	var plain bytes.Buffer
	w := tar.NewWriter(&plain)
	header.Size = int64(len(data))
	if err := w.WriteHeader(&header); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, data); err != nil {
		t.Fatal(err)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return plain.Bytes()
}

// fileEntry returns a tar entry for a regular file.
func fileEntry(t testing.TB, name, data string) []byte {
	return tarEntry(t, tar.Header{Name: name, Typeflag: tar.TypeReg}, data)
}

// readBytes writes content to path and reads it back as an archive.
func readBytes(t testing.TB, path string, content []byte) (contents, error) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return read(path)
}

// small returns a subset of sample, for tests that read an archive thousands of times.
func small() contents {
	c := sample()
	return contents{c.documents[:1], c.records[:3]}
}

func TestTruncated(t *testing.T) {
	t.Parallel()
	path := write(t, small())
	for size := len(mustReadFile(t, path)) - 1; size >= 0; size-- {
		if err := os.Truncate(path, int64(size)); err != nil {
			t.Fatal(err)
		}
		_, err := read(path)
		if !errors.Is(err, archive.ErrDamaged) || !strings.Contains(err.Error(), path+": incomplete: it ends after head") {
			t.Fatalf("the first %d bytes: %v", size, err)
		}
	}
}

// TestFlippedBits checks that after a bit flip, Open either reports damage or returns the original
// contents. It flips every ninth bit of an uncompressed archive and every bit of a compressed one,
// or one bit per byte if slow tests are disabled.
func TestFlippedBits(t *testing.T) {
	t.Parallel()
	stored := mustReadFile(t, write(t, small()))
	for step, content := range map[int][]byte{9: stored, 1: gzipMembers(gunzipMembers(t, stored)...)} { // step is in bits
		path := filepath.Join(t.TempDir(), "flipped")
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		put := func(b []byte, at int) {
			if _, err := file.WriteAt(b, int64(at)); err != nil {
				t.Fatal(err)
			}
		}
		put(content, 0)
		for bit := 0; bit < 8*len(content); bit += step {
			at := bit / 8
			if step == 1 && !long.Enabled() && bit%8 != at%8 {
				continue
			}
			put([]byte{content[at] ^ 1<<(bit%8)}, at)
			if got, err := read(path); err == nil && !reflect.DeepEqual(got, small()) {
				t.Errorf("bit %d changes the contents to %v", bit, got)
			} else if err != nil && !errors.Is(err, archive.ErrDamaged) {
				t.Errorf("bit %d: %v", bit, err)
			}
			put(content[at:at+1], at)
		}
	}
}

// TestInvalidEntries checks that Open rejects misplaced, duplicate and malformed entries.
func TestInvalidEntries(t *testing.T) {
	const a, b = "risk.s.keygen.0.all.a.head", "risk.s.keygen.0.all.b.head"
	var (
		end    = make([]byte, 1024)
		doc    = fileEntry(t, "consortium.yaml", "text")
		first  = fileEntry(t, "log/000000000001/"+a, "1")
		second = fileEntry(t, "log/000000000002/"+b, "2")
		part   = fileEntry(t, "parts/c", "3")
	)
	path := filepath.Join(t.TempDir(), "file")
	if got, err := readBytes(t, path, gzipMembers(doc, first, part, second, end)); err != nil || len(got.records) != 3 {
		t.Fatalf("%v, %v", got, err)
	}
	for _, c := range []struct {
		name    string
		members [][]byte
		want    string
	}{
		{"nothing", nil, "incomplete: it ends after head 0"},
		{"no end", [][]byte{doc, first, second}, "incomplete: it ends after head 2"},
		{"half an end", [][]byte{doc, end[:512]}, "entry 2: damaged: invalid tar entry"},
		{"two ends", [][]byte{doc, end, end}, "entry 2: damaged: unexpected data after the end"},
		{"a record after the end", [][]byte{doc, first, end, second}, "entry 3: damaged: unexpected data after the end"},
		{"a record twice", [][]byte{first, first, end}, `entry 2 ("log/000000000001/` + a + `"): damaged: ` + a + ` occurs twice`},
		{"a subject twice", [][]byte{first, fileEntry(t, "parts/"+a, "1"), end}, a + " occurs twice"},
		{"a part twice", [][]byte{part, first, part, end}, "c occurs twice"},
		{"a head among the parts", [][]byte{fileEntry(t, "parts/"+a, "1"), end}, a + " is a head, but has no sequence number"},
		{"a part among the heads", [][]byte{fileEntry(t, "log/000000000001/c", "1"), end}, "c is a part, but has the sequence number 1"},
		{"heads exchanged", [][]byte{second, first, end}, "head 1 (" + a + ") comes after head 2"},
		{"a number twice", [][]byte{first, fileEntry(t, "log/000000000001/"+b, "1"), end}, "head 1 (" + b + ") comes after head 1"},
		{"a document twice", [][]byte{doc, doc, end}, "consortium.yaml occurs twice"},
		{"a document after a record", [][]byte{first, doc, end}, "unexpected document after"},
		{"an empty member", [][]byte{doc, {}, end}, "entry 2: damaged: invalid tar entry"},
		{"two entries in a member", [][]byte{append(slices.Clone(doc), first...), end}, "size does not match its header"},
		{"no padding", [][]byte{first[:513], end}, "size does not match its header"},
		{"less data than announced", [][]byte{first[:512], end}, "size does not match its header"},
		{"other padding", [][]byte{append(slices.Clone(first[:1023]), 1), end}, "size does not match its header"},
		{"a folder", [][]byte{tarEntry(t, tar.Header{Name: "log/", Typeflag: tar.TypeDir}, ""), end}, "not a regular file"},
		{"a link", [][]byte{tarEntry(t, tar.Header{Name: "x", Linkname: "/", Typeflag: tar.TypeSymlink}, ""), end}, "not a regular file"},
		{"an unknown key", [][]byte{tarEntry(t, tar.Header{Name: "x", Typeflag: tar.TypeReg, PAXRecords: map[string]string{"A.b": "c"}}, ""), end}, `unknown key "A.b"`},
		{"an empty record", [][]byte{fileEntry(t, "parts/a", ""), end}, "record a has 0 bytes"},
		{"a large record", [][]byte{fileEntry(t, "parts/a", strings.Repeat("x", bus.MaxRecord+1)), end}, "record a has 2097153 bytes"},
		{"a large document", [][]byte{fileEntry(t, "a", strings.Repeat("x", 1<<20+1)), end}, "document a has 1048577 bytes"},
	} {
		_, err := readBytes(t, path, gzipMembers(c.members...))
		if !errors.Is(err, archive.ErrDamaged) || !strings.HasPrefix(err.Error(), path) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	for _, name := range []string{
		"log", "parts", "log/1", "log/1/" + a, "log/000000000000/" + a, "log/0000000000001/" + a, "log/00000000001a/" + a,
		"log/-00000000001/" + a, "log/000000000001/a/" + a, "log/000000000001/risk.s.key gen.0.all.a.head", "parts/a/b", "parts/*", "/parts/a",
		"./parts/a", "private/a", ".hidden", "-x", "a b", "a\nb", "/a", "../a", strings.Repeat("a", 101),
		"log/99999999999999999999/" + a,
	} {
		if _, err := readBytes(t, path, gzipMembers(fileEntry(t, name, "data"), end)); !errors.Is(err, archive.ErrDamaged) || strings.Contains(err.Error(), "\n") {
			t.Errorf("an entry named %q: %v", name, err)
		}
	}
}

// TestDecompressionBomb checks that Open uses bounded memory on a small file that expands to a huge
// one.
func TestDecompressionBomb(t *testing.T) {
	long.NoRace(t)
	bomb := gzipMembers(make([]byte, 64<<20))
	path := filepath.Join(t.TempDir(), "bomb")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := readBytes(t, path, bomb)
	runtime.ReadMemStats(&after)
	if !errors.Is(err, archive.ErrDamaged) || !strings.Contains(err.Error(), "exceeds the maximum record size") {
		t.Errorf("a bomb: %v", err)
	}
	if used := after.TotalAlloc - before.TotalAlloc; used > 32<<20 {
		t.Errorf("%d bytes of memory for a file of %d bytes", used, len(bomb))
	}
}

func TestManyDocuments(t *testing.T) {
	var members [][]byte
	for i := range 65 {
		members = append(members, fileEntry(t, fmt.Sprint(i), ""))
	}
	path, end := filepath.Join(t.TempDir(), "file"), make([]byte, 1024)
	if _, err := readBytes(t, path, gzipMembers(append(members[:64:64], end)...)); err != nil {
		t.Errorf("64 documents: %v", err)
	}
	if _, err := readBytes(t, path, gzipMembers(append(members, end)...)); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("65 documents: %v", err)
	}
}

// TestUnreadable checks that an unreadable file is not reported as ErrDamaged.
func TestUnreadable(t *testing.T) {
	folder := t.TempDir()
	for path, want := range map[string]string{folder: "not a regular file", folder + "/missing": "no such file"} {
		if _, err := archive.Open(path, nil); errors.Is(err, archive.ErrDamaged) || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// fixChecksums recomputes the checksums of all tar headers in plain.
func fixChecksums(plain []byte) {
	for header := range slices.Chunk(plain, 512) {
		if len(header) < 512 || string(header[257:262]) != "ustar" {
			continue
		}
		copy(header[148:156], "        ")
		total := 0
		for _, b := range header {
			total += int(b)
		}
		copy(header[148:156], fmt.Sprintf("%06o\x00", total))
	}
}

// FuzzOpen splits its input at a separator and builds an archive with one gzip member per piece.
// Any contents that Open accepts must survive being written and read again.
func FuzzOpen(f *testing.F) {
	separator := []byte("<next>")
	for _, r := range sample().records {
		c := contents{sample().documents[:1], []bus.Record{r}}
		f.Add(bytes.Join(gunzipMembers(f, mustReadFile(f, write(f, c))), separator))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		members := bytes.Split(bytes.Clone(input), separator)
		for _, plain := range members {
			fixChecksums(plain)
		}
		path := filepath.Join(t.TempDir(), "fuzz")
		got, err := readBytes(t, path, gzipMembers(members...))
		if err != nil {
			if !errors.Is(err, archive.ErrDamaged) {
				t.Fatal(err)
			}
			return
		}
		if again, err := read(write(t, got)); err != nil || !reflect.DeepEqual(again, got) {
			t.Fatalf("read %v, and then %v, %v", got, again, err)
		}
	})
}
