package prepare_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month/alarm"
	"riskprop/party/partytest/long"
)

// payments returns 100 CSV rows with distinct accounts. With too few accounts, no alarm is raised.
func payments(month string, amount int) (rows string) {
	for i := range 100 {
		rows += fmt.Sprintf("%s-%02d,a%d,alice,b%d,bob,%d\n", month, 1+i%28, i, i, amount)
	}
	return rows
}

func TestPrepareInChildProcess(t *testing.T) {
	long.NoRace(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		clitest.Check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		clitest.Check(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	mapping := write("mapping.yaml", "version: 1\ntime: {layout: YYYY-MM-DD, period: month}\ntransactions: "+
		"{source: from, source_bank: fb, destination: to, destination_bank: tb, amount: amount, time: date}\n")
	progress := []int{70, 100}
	prepare := func(month, previous, rows string) export.Reply {
		table := write("export/p.csv", "date,from,fb,to,tb,amount\n"+rows)
		var percentages []int
		reply, err := export.Prepare(t.Context(), "", export.Request{
			Bank: "bob", Month: month, Export: filepath.Dir(table), Mapping: mapping, Previous: previous,
			Invitation: "../../../testdata/releases/v0.3.0/invited/operator/invitation.txt",
			Out:        filepath.Join(dir, month),
			Progress:   func(percent int) { percentages = append(percentages, percent) },
		})
		clitest.Check(t, err)
		if reply.Error == "" && !slices.Equal(percentages, progress) {
			t.Errorf("progress: %v", percentages)
		}
		return reply
	}
	r := prepare("2026-10", "", "2026-10-01,a,alice,b,bob,x\n2026-10-01,a,alice,b,bob,y\n")
	if r.Error == "" || len(r.Warnings) != 2 {
		t.Errorf("two problems: %+v", r)
	}
	write("2026-10/bob/.accounts.csv.riskprop-AAAAAAAAAA.tmp", "of a killed child")
	r = prepare("2026-10", "", payments("2026-10", 5)+"2026-10-01,b,bob,b,bob,5\n")
	if r.Error != "" || r.Read != 101 || r.Kept != 100 || r.Alarms != nil {
		t.Errorf("a first month: %+v", r)
	}
	r = prepare("2026-11", filepath.Join(dir, "2026-10/bob"), payments("2026-11", 500))
	repeated := func(alarm string) bool { return strings.Contains(strings.Join(r.Warnings.Texts(), ""), alarm) }
	if r.Error != "" || r.Alarms == nil || slices.ContainsFunc(r.Alarms.Texts(), repeated) {
		t.Errorf("amounts in cents: %+v", r)
	}
	r = prepare("2026-12", "", payments("2026-12", 5)+payments("2026-12", 5))
	if r.Error != "" || len(r.Alarms) != 1 || r.Alarms[0].Figure != config.IdenticalRows {
		t.Errorf("a first month with equal payments in one file: %+v", r)
	}
	progress = []int{35, 70, 100}
	write("export/old.csv", "date,from,fb,to,tb,amount\n"+payments("2027-01", 5))
	r = prepare("2027-01", "", payments("2027-01", 5)+"2027-01-29,a1,alice,b1,bob,5\n")
	if r.Error != "" || len(r.Alarms) != 1 {
		t.Errorf("a first month with a corrected file beside the old one: %+v", r)
	}
}

// Where prepare refuses an export, the child writes the folder and raises an alarm. Alarms and
// caveats leave the bank's data folder, so only the warnings may name accounts.
func TestDoubtsBecomeAlarms(t *testing.T) {
	long.NoRace(t)
	const mapping = "version: 1\ntime: {layout: YYYY-MM-DD, period: month}\ntransactions: {source: from, " +
		"source_bank: fb, destination: to, destination_bank: tb, amount: amount, time: date, kind: kind}\n"
	const table = `date,from,fb,to,tb,amount,kind,status,TxSts,op
2026-10-01,SECRET1,alice,SECRET2,bob,1,sct,booked,ACSC,I
2026-10-02,SECRET1,alice,SECRET**37,bob,2,SECRET storno,rejected,SECRET,D
2026-10-03,SECRET1,alice,SECRET2,bob,4,sct,SECRET reversed,ACSC,I
`
	for settings, want := range map[string][]string{
		"": {"change-feeds", "payment-kind", "payment-status", config.MaskedIDs},
		"dismiss: [change-feeds, unbooked-rows, reversal-kinds]\nignore: {status: '*'}": {
			"payment-kind", "payment-status", config.MaskedIDs},
		"dismiss: [change-feeds, masked-ids]\nignore: {status: '*', TxSts: '*', kind: '*'}": nil,
	} {
		dir, text := t.TempDir(), mapping+settings
		clitest.Check(t, os.WriteFile(filepath.Join(dir, "map.yaml"), []byte(text), 0o600))
		clitest.Check(t, os.WriteFile(filepath.Join(dir, "p.csv"), []byte(table), 0o600))
		reply, err := export.Prepare(t.Context(), "", export.Request{
			Bank: "bob", Month: "2026-10", Export: filepath.Join(dir, "p.csv"), Mapping: filepath.Join(dir, "map.yaml"),
			Invitation: "../../../testdata/releases/v0.3.0/invited/operator/invitation.txt",
			Out:        filepath.Join(dir, "out"),
		})
		clitest.Check(t, err)
		if reply.Error != "" || reply.Kept != 3 {
			t.Fatalf("%+v", reply)
		}
		totals := store.ReadTotals(filepath.Join(dir, "out/bob"))
		var caveats []string
		for _, c := range totals.Caveats {
			caveats = append(caveats, c.Kind)
		}
		if len(reply.Alarms) != len(want) || len(reply.Alarms.OfKind(alarm.Doubt)) != len(want) ||
			!slices.Equal(caveats, want) {
			t.Errorf("alarms %q and caveats %q, want %q", reply.Alarms.Texts(), caveats, want)
		}
		if text := fmt.Sprint(reply.Alarms.Texts(), totals.Caveats); strings.Contains(text, "SECRET") {
			t.Errorf("a value of the table is quoted in %s", text)
		}
		if warnings := fmt.Sprint(reply.Warnings.Texts()); len(want) > 0 && !strings.Contains(warnings, "SECRET**37") {
			t.Errorf("no warning names the masked id: %s", warnings)
		}
	}
}
