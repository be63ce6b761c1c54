package convert_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/ledger/ledgertest"
)

// FuzzPrepare checks that prepare either writes files that a party can read, or fails with messages
// of bounded length.
func FuzzPrepare(f *testing.F) {
	dir := f.TempDir()
	described := filepath.Join(dir, "map.yaml")
	text := strings.Replace(plainMap, "date}", "date, kind: kind}", 1) + "cash: {in: [cash]}\n"
	if err := os.WriteFile(described, []byte(text), 0o600); err != nil {
		f.Fatal(err)
	}
	const header = "from,from bank,to,to bank,amount,date,kind\n"
	f.Add(header + "007,a,\"x, \"\"y\"\"\",b,1.50,2026-10-01,wages\n,,2,a,1000,2026-11-01,cash\n")
	f.Add(header + "счёт 1,b, 00 ,a,0.00004,2026-10-01,\r\n1,,2,,99999999999999,2026-10-01,\n")
	f.Add(header + nlA + ",," + deB + ",N/A,9,2026-10-07T23:00-05,\nn/a,," + nlA + ",a,5,1 Oct 2026,x\n,," + nlA +
		",,-2,20261002,\n")
	f.Add("\x1f\x8b\x08")
	f.Fuzz(func(t *testing.T, table string) {
		dir := t.TempDir()
		path, out := filepath.Join(dir, "t.csv"), filepath.Join(dir, "out")
		if err := os.WriteFile(path, []byte(table), 0o600); err != nil {
			t.Fatal(err)
		}
		stderr := new(bytes.Buffer)
		u := ui.New(io.Discard, stderr, nil)
		if err := (Options{Map: described, Bank: "a", Banks: 3, Out: flags.Folder(out), Files: []string{path}}).Run(t.Context(), u); err != nil {
			if said := stderr.String() + err.Error(); len(said) > 30_000 || strings.ContainsAny(said, "\x1b\x00\r") {
				t.Errorf("%q", said)
			}
			return
		}
		checkKept(t, filepath.Join(out, "a"))
		input, err := config.ReadBank(filepath.Join(out, "a"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = input.Read(ledgertest.Rules(), "a", []string{"a", "b"})
		// prepare cannot know that "B" means the member b. The party rejects this spelling and
		// explains the fix.
		if err != nil && !strings.Contains(err.Error(), "is spelled b in the consortium") {
			t.Errorf("%q gives files that are refused: %v", table, err)
		}
	})
}
