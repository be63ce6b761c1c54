package tables

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger/tabular"
)

// tree writes files into a new working directory. Content of the form "->target" creates a symbolic
// link.
func tree(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	for path, text := range files {
		check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if target, link := strings.CutPrefix(text, "->"); link {
			check(t, os.Symlink(target, path))
		} else if !strings.HasSuffix(path, "/") {
			check(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
}

func TestFiles(t *testing.T) {
	const table = "id\n1\n"
	want := []string{"t/_2026.csv", "t/_day=1/part-00001.csv", "t/_day=2/part-00000.csv", "t/cut_202610311200.csv",
		"t/linked/a.csv", "t/part-00003.snappy.parquet"}
	tree(t, map[string]string{
		want[0]: table, want[1]: table, want[2]: "id\n", "elsewhere/a.csv": table, "t/linked": "->../elsewhere",
		// Export jobs do not leave such files empty, so Files lists them for Open to reject.
		want[3]: "", want[5]: "",
		"t/_day=1/part-00000-3f-c000.csv": "", "t/_day=1/part-00002.c000.csv.gz": string(gzipped(t, nil)),
		"t/_day=1/.part-00001.csv.crc": "crc", "t/_day=1/empty/": "", "t/export-000000000001.csv": "",
		"t/_SUCCESS": "", "t/._SUCCESS.crc": "crc", "t/_metadata": "PAR1", "t/_common_metadata": "PAR1",
		"t/_started_7": "", "t/_committed_7": `{"added":["_2026.csv"],"removed":["gone.csv"]}`,
		"t/_symlink_format_manifest/manifest": "s3://b/t/_2026.csv\n",

		"t/.DS_Store": "x", "t/~$book.xlsx": "x", "t/mapping.yaml": "version: 1", "t/_day=1_$folder$": "",
	})
	glob, err := filepath.Glob("t/*")
	check(t, err)
	for _, paths := range [][]string{{"t"}, {"t/"}, glob} {
		if got, err := Files(paths); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q, %v", paths, got, err)
		}
	}
}

func TestKubernetesVolumeCountsOnce(t *testing.T) {
	const stored = "..2026_11_03_10_00_00.17"
	tree(t, map[string]string{"t/" + stored + "/a.csv": "id", "t/..data": "->" + stored, "t/a.csv": "->..data/a.csv"})
	if got, err := Files([]string{"t"}); err != nil || !slices.Equal(got, []string{"t/a.csv"}) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestFilesRefuses(t *testing.T) {
	for _, c := range []struct{ file, text, paths, named string }{
		{"t/_delta_log/0.json", "{}", "t", "t/_delta_log"},
		{"t/_delta_log/0.json", "{}", "t/day=1/", "t/_delta_log"},
		{"t/_delta_log/0.json", "{}", "t/_delta_log t/day=1/a.csv", "t/_delta_log"},
		{"t/.hoodie/", "", "t", "t/.hoodie"},
		{"t/metadata/v1.metadata.json", "{}", "t/data", "v1.metadata.json"},
		{"t/_spark_metadata/0", "v1", "t", "t/_spark_metadata"},
		{"t/_temporary/0/part-0.csv", "id", "t", "t/_temporary"},
		{"t/_temporary/0/part-0.csv", "id", "t/_temporary", "t/_temporary"},
		{"t/_started_7", "", "t", "t/_started_7"},
		{"t/data/_committed_7", `{"added":[],"removed":["b.csv"]}`, "t", "_committed_7"},
		{"t/.ipynb_checkpoints/a.csv", "id", "t", ".ipynb_checkpoints"},
		{"t/c.csv._COPYING_", "id", "t", "c.csv._COPYING_"},
		{"t/c.csv.filepart", "id", "t/data t/c.csv.filepart", "c.csv.filepart"},
		{"t/data/b.csv~", "id", "t", "b.csv~"},
		{"t/latest", "->day=1", "t", "t/latest/a.csv"},
		{"t/loop", "->.", "t", "t/loop:"},
		{"t/unlinked.csv", "->nowhere", "t", "t/unlinked.csv"},
		{"u/", "", "t t/day=1/a.csv", "t/day=1/a.csv"},
		{"u/", "", "t u", "u:"},
		{"u/_SUCCESS", "", "u/_SUCCESS", "u/_SUCCESS"},
	} {
		tree(t, map[string]string{"t/day=1/a.csv": "id\n1\n", "t/data/b.csv": "id\n2\n", c.file: c.text})
		if got, err := Files(strings.Fields(c.paths)); err == nil || !strings.Contains(err.Error(), c.named) {
			t.Errorf("%s with %s: %q, %v", c.paths, c.file, got, err)
		}
	}
}

func TestPartitionColumns(t *testing.T) {
	const text = "ID\nx\n"
	for _, data := range [][]byte{[]byte(text), gzipped(t, []byte(text)), parquetOf(t, []struct{ ID string }{{"x"}})} {
		for folder, want := range map[string]string{
			"_day=2026-10-01/id=other":               "ID|_day x|2026-10-01",
			"a%20b=10%3A00%2F%C3%A4+/c=5%/d=1=2":     "ID|a b|c|d x|10:00/ä+|5%|1=2",
			"a=__HIVE_DEFAULT_PARTITION__/b=NULL/c=": "ID|a|b|c x|||",
			"year=2026/month=9/day=03":               "ID|year|month|day|partition_date x|2026|9|03|2026-09-03",
			"plain":                                  "ID x",
		} {
			path := folder + "/name=1.csv"
			tree(t, map[string]string{path: string(data)})
			table, err := Open(path, Options{Options: tabular.Options{IsHeader: tabular.HasColumns("ID")}})
			check(t, err)
			check(t, table.Next())
			if got := strings.Join(table.Header, "|") + " " + strings.Join(table.Row, "|"); got != want {
				t.Errorf("%s: got %q, want %q", table.Format, got, want)
			}
			if err := table.Next(); err != io.EOF {
				t.Errorf("after the row: %v", err)
			}
			check(t, table.Close())
		}
	}
}
