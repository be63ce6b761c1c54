package export

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const payments = "from,to,amount\nA,B,1\n"

func write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o700))
	must(t, os.WriteFile(name, []byte(text), 0o600))
}

// wantList calls List on the working directory, and then on each match of "*". Both listings must
// return tables or, if awaited is set, an ErrUnfinished that names that file.
func wantList(t *testing.T, awaited string, tables ...string) {
	t.Helper()
	glob, _ := filepath.Glob("*")
	for _, paths := range [][]string{{"."}, glob} {
		var got []string
		var failed error
		for _, path := range paths {
			files, err := List(path)
			failed = errors.Join(failed, err)
			for _, f := range files {
				got = append(got, filepath.Join(path, f.Name))
			}
		}
		wrongTables := awaited == "" && (failed != nil || !slices.Equal(got, slices.Sorted(slices.Values(tables))))
		wrongError := awaited != "" && (!errors.Is(failed, ErrUnfinished) || !strings.Contains(failed.Error(), awaited))
		if wrongTables || wrongError {
			t.Errorf("%q, awaiting %q: %q, %v", paths, awaited, got, failed)
		}
	}
}

func TestManifestsNameTheParts(t *testing.T) {
	type files = map[string]string
	for name, c := range map[string]struct {
		companions           files
		parts, others, stale string
	}{
		"Databricks": {files{"_started_2": "", "_SUCCESS": "",
			"_committed_1": `{"added":["part-0-tid-1.csv"],"removed":[]}`,
			"_committed_2": `{"added":["part-0-tid-2.csv"],"removed":["part-0-tid-1.csv","_SUCCESS"]}`,
			"_committed_3": `{"added":["part-0-tid-3.csv"],"removed":[]}`,
		}, "part-0-tid-2.csv part-0-tid-3.csv", "customers.csv", "part-0-tid-4.csv"},
		"vacuum": {files{"d=1/_committed_2": `{"added":["part-0-tid-2.csv"]}`,
			"d=1/_committed_vacuum3": `{"added":[],"removed":["_committed_2","_committed_vacuum3"]}`,
		}, "d=1/part-0-tid-2.csv", "d=1/part-0-tid-1.csv", ""},
		"Redshift": {files{"p11_0001_part_00": "", "p11_0000_part_00.md5": "0",
			"p11_manifest": `{"entries":[{"url":"s3://b/p11_0000_part_00"},{"url":"s3://b/p11_0001_part_00"}]}`,
			"p12_manifest": "\ufeff" + `{"entries":[{"url":"s3://b/p12_000.gz","meta":{"content_length":21}}]}`,
		}, "p11_0000_part_00 p12_000.gz", "p11_cards_0000_part_00 p11_customers.csv", "p11_0002_part_00"},
		"partitions": {files{
			"manifest": `{"entries":[{"url":"s3://b/t/d=1/0000_part_00"},{"url":"s3://b/t/d=2/0000_part_00"}]}`,
		}, "d=1/0000_part_00 d=2/0000_part_00", "2026-11.csv cards/0000_part_00", "d=3/0000_part_00"},
		"Athena": {files{"7f-manifest.csv": "s3://b/t/20261201_080000_00001_a.gz\r\n" +
			"s3://b/t/20261201_080000_00001_b.gz\r\n",
			"7f.metadata": "\n\x1b20261201\"\x19\n\x04hive8\x00",
		}, "t/20261201_080000_00001_a.gz t/20261201_080000_00001_b.gz",
			"cargo-manifest.csv manifest a.metadata", "t/20261130_090000_00002_c.gz"},
		"symlinks": {files{"_symlink_format_manifest/d=1/manifest": "file:/t/d=1/part-0\n",
			"_symlink_format_manifest/d=2/manifest": "file:/t/d=2/part-0\n",
		}, "d=1/part-0 d=2/part-0", "", "d=2/part-1"},
		"Hadoop": {files{"_SUCCESS": `{"filenames":["/t/part-1.csv"]}`}, "part-1.csv", "part-0.csv", ""},
		"unknown": {files{"manifest.json": `{"entries":28}`, "a.manifest": "", "b-manifest.json": "{}\n{}"},
			"", "a.csv", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for name, text := range c.companions {
				write(t, name, text)
			}
			tables := strings.Fields(c.parts + " " + c.others)
			for _, table := range tables {
				write(t, table, payments)
			}
			for part := range strings.FieldsSeq(c.parts) {
				must(t, os.Remove(part))
				wantList(t, filepath.Base(part))
				write(t, part, payments)
			}
			wantList(t, "", tables...)
			if c.stale != "" {
				write(t, c.stale, payments)
				wantList(t, c.stale)
			}
		})
	}
}

func TestFaultyManifests(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "outside.csv", payments)
	write(t, "e/a.csv", payments)
	t.Chdir("e")
	for _, c := range [][2]string{
		{"_committed_1", ""}, {"_committed_1", "\x00\x00"}, {"_committed_1", `{"added":["a.csv"`},
		{"_committed_1", `{"added":7}`}, {"_committed_1", `{"added":["../outside.csv"]}`},
		{"_committed_1", `{"added":["."]}`}, {"_SUCCESS", `{"filen`}, {"p_manifest", ""}, {"manifest", "{\n"},
		{"manifest", `{"entries":[{"url":"s3://b/a.csv","meta":{"content_length":22}}]}`},
		{"manifest", "s3://b/d=1/a.csv\ns3://b/d=2/a.csv\n"}, {"manifest", "s3://b/a.csv\ns3:"},
		{"manifest", "s3://b" + strings.Repeat("/x", 1<<19)},
	} {
		write(t, c[0], c[1])
		wantList(t, c[0])
		must(t, os.Remove(c[0]))
	}
	write(t, "manifest", `{"entries":[`)
	must(t, os.Truncate("manifest", 1<<32))
	if _, err := List("."); err == nil || errors.Is(err, ErrUnfinished) {
		t.Errorf("a huge manifest: %v", err)
	}
}

func FuzzManifest(f *testing.F) {
	f.Add(`{"added":["a"],"removed":["b"],"entries":[{"url":"s3://b/../a","meta":{"content_length":1}}]}`)
	f.Add("s3://b/a\n/b\n")
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string) {
		write(t, filepath.Join(dir, "a"), payments)
		write(t, filepath.Join(dir, "manifest"), text)
		if files, err := List(dir); err == nil && (files == nil || files[0].Name != "a") {
			t.Errorf("the table is lost: %v", files)
		}
	})
}

func TestManifestWithTooManyValues(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "a.csv", payments)
	for _, text := range []string{
		`{"entries":[` + strings.Repeat("{},", maxListed+1) + "{}]}",
		strings.Repeat("/a\n", maxListed+1),
		"/a\n" + strings.Repeat("a\r", maxListed+1),
	} {
		write(t, "manifest", text)
		if m, err := readManifest("manifest"); err == nil || m.Entries != nil {
			t.Errorf("%.20q: %v, with %d entries", text, err, len(m.Entries))
		}
	}
	must(t, os.Remove("manifest"))
	wantList(t, "", "a.csv")
}
