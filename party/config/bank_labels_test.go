package config

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/ledger"
)

const (
	caseFormat = "version: 1\ncolumns: {id: Konto, label: Ergebnis, date: Umsatz vom}\nlayout: DD/MM/YYYY\n" +
		"encoding: windows-1250\nreported: [Nahlášeno, 7]\ncleared: [closed]\nopen: [SAR]\n"
	caseExport = "ID;Umsatz vom;Ergebnis;Konto\r\n1;03/10/2026;NAHL\xc1\x8aENO;a\r\n2;NULL;7;b\r\n" +
		"3;04/10/2026;Closed;c\r\n4;;SAR;d\r\n5;;mule;e\r\n6;;L2;f\r\n"
)

func parseLabels(labels, format string) (*ledger.Journal, error) {
	return LabelSource{TrainOn: []string{"Mule"}}.Parse(ledger.File{Name: "L.csv", Data: []byte(labels)},
		ledger.File{Name: "L.yaml", Data: []byte(format)})
}

// The text that the error recommends is a complete labels.yaml.
func TestAdvisedEncodingOfLabels(t *testing.T) {
	const labels = "id,label\nM\xfcller,reported\n"
	j, err := parseLabels(labels, "version: 1")
	if err != nil || j.Err() == nil {
		t.Fatal(j, err)
	}
	_, advice, _ := strings.Cut(j.Err().Error(), "as in ")
	if j, err := parseLabels(labels, advice); err != nil || j.Err() != nil || j.Events[0].ID != "Müller" {
		t.Errorf("%s: %v, %v", advice, j, err)
	}
}

func TestParseLabelsFromCaseSystemExport(t *testing.T) {
	j, err := parseLabels(caseExport, caseFormat)
	if err != nil || j.Err() != nil || j.DateErr() != nil {
		t.Fatal(err, j)
	}
	got := j.Labels(new(ledger.Ledger))
	want := map[string]string{"a": ledger.Reported, "b": ledger.Reported, "c": ledger.Cleared, "e": ledger.Reported}
	if !maps.Equal(got.Outcomes, want) ||
		!maps.Equal(got.Dates, map[string]ledger.Date{"a": 20261003, "c": 20261004}) ||
		!maps.Equal(j.Unknown(), map[string]int{"L2": 1}) {
		t.Errorf("%+v", got)
	}
	if j, _ := parseLabels(strings.Replace(caseExport, "Umsatz vom", "Tag", 1), caseFormat); j.Err() == nil {
		t.Error("the named column of dates may be missing")
	}
	for _, line := range []string{"cleared: [mule]", "layout: x", "encoding: x", "columns: {iban: x}", "open: x"} {
		_, err := parseLabels(caseExport, "version: 1\n"+line)
		if err == nil || !strings.HasPrefix(err.Error(), "L.yaml:2") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// Release 0.3.0 put a symlink to the label file in each month's folder. The format file must be
// looked up next to the symlink's target.
func TestFormatOfLinkedLabels(t *testing.T) {
	bank, dir := t.TempDir(), t.TempDir()
	for path, text := range map[string]string{
		filepath.Join(bank, store.LabelsFile):      caseExport,
		filepath.Join(bank, store.LabelFormatFile): caseFormat,
		filepath.Join(dir, "monthly.json"):         "{}",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	target := filepath.Join("..", filepath.Base(bank), store.LabelsFile)
	if err := os.Symlink(target, filepath.Join(dir, store.LabelsFile)); err != nil {
		t.Skip(err)
	}
	if j, err := LabelsOf(dir).Load(); err != nil || j.Events[0].Meaning != ledger.Reported {
		t.Error(j, err)
	}
}

func TestLabelsHaveASizeLimit(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, store.LabelsFile)
	if err := os.WriteFile(path, []byte("id,label\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, maxLabelsFile+1); err != nil {
		t.Fatal(err)
	}
	if j, err := LabelsOf(dir).Load(); j != nil || err == nil {
		t.Error(j, err)
	}
}

// FuzzJournal checks that every account in Labels.ByID has the outcome Reported and at least one
// report.
func FuzzJournal(f *testing.F) {
	f.Add(caseExport, caseFormat)
	f.Add("id,label,date\na,SAR,14.10.26\na,cleared\nb,reported,Oct 2026\n", "version: 1\nlayout: YYMM")
	f.Fuzz(func(t *testing.T, text, format string) {
		j, err := parseLabels(text, format)
		if err != nil {
			return
		}
		labels := j.Labels(new(ledger.Ledger))
		for id := range labels.ByID {
			if labels.Outcomes[id] != ledger.Reported || labels.Reports[id] == nil {
				t.Errorf("%q: %+v", id, labels)
			}
		}
	})
}
