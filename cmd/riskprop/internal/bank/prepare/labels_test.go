package prepare_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

func TestLabelsInTables(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir()) // LabelsOf reports resolved paths
	clitest.Check(t, err)
	path := func(name string) string { return filepath.Join(dir, name) }
	write := func(name, text string) { clitest.Check(t, os.WriteFile(path(name), []byte(text), 0o600)) }
	want := func(line, ignored int) {
		t.Helper()
		j, err := config.LabelsOf(dir).Load()
		clitest.Check(t, err)
		event := ledger.Event{ID: "4100123456", Word: "déclaré", Meaning: ledger.Reported, Date: 20260503,
			Unordered: true, Line: line}
		if !slices.Equal(j.Events, []ledger.Event{event}) || len(config.IgnoredFiles(dir)) != ignored {
			t.Errorf("%+v, %q", j.Events, config.IgnoredFiles(dir))
		}
	}
	write("labels.yaml", "version: 1\ncolumns: {id: Account}\nlayout: DD/MM/YY\nencoding: windows-1252\n"+
		"reported: [déclaré]\n")
	day := time.Date(2026, 5, 3, 23, 30, 0, 0, time.UTC)
	type row struct {
		Notes   []string
		Account int64
		Label   string
		Date    time.Time
	}
	clitest.Check(t, parquet.WriteFile(path("labels.parquet"),
		[]row{{[]string{"a", "b"}, 4100123456, "déclaré", day}}))
	want(2, 0)

	book := excelize.NewFile()
	clitest.Check(t, book.SetSheetRow("Sheet1", "A1", &[]any{"Closed cases"}))
	clitest.Check(t, book.SetSheetRow("Sheet1", "B3", &[]any{"Notes", "Account", "Label", "Date"}))
	clitest.Check(t, book.SetSheetRow("Sheet1", "B5", &[]any{"a\nb", 4100123456, "déclaré", day}))
	clitest.Check(t, book.SaveAs(path("labels.xlsx")))
	want(5, 1)
	write("monthly.json", `{"version":1,"labels_file":"labels.csv"}`) // stale entry from when the labels were CSV
	want(5, 1)

	write("labels.xlsx", "PK\x03\x04 and no more")
	if _, err := config.LabelsOf(dir).Load(); err == nil || !strings.HasPrefix(err.Error(), path("labels.xlsx")) {
		t.Errorf("a damaged workbook: %v", err)
	}
	if _, err := (config.LabelSource{Path: path("labels.parquet"), Program: path("missing")}).Load(); err == nil {
		t.Error("no program is needed")
	}
	write("labels.csv", "Account,label,date\n4100123456,d\xe9clar\xe9,03/05/26\n")
	want(2, 2)
}
