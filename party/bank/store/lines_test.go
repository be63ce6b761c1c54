package store

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"pgregory.net/rapid"
)

func TestHashIgnoresLineEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rows := rapid.SliceOfN(rapid.StringMatching(`[a-zü,]{1,1000}`), 1, 6).Draw(t, "rows")
		end := rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "end")
		text := rapid.SampledFrom([]string{"", "\ufeff"}).Draw(t, "mark") + strings.Join(rows, end) +
			rapid.SampledFrom([]string{"", end}).Draw(t, "last")
		want := describeText(strings.NewReader(strings.Join(rows, "\n") + "\n"))
		if describeLines(strings.NewReader(text)) != want ||
			describeLines(iotest.OneByteReader(strings.NewReader(text))) != want {
			t.Error("the hash differs from that of the plain text")
		}
	})
}

func TestCachedHashFollowsAnEdit(t *testing.T) {
	newBank(t, map[string]string{"a.csv": "1\n"})
	hash := HashFile("a.csv")
	must(t, os.Chtimes("a.csv", time.Time{}, time.Now().Add(-time.Hour)))
	for _, text := range []string{"2\n", "1\n", "3\n"} {
		hasChanged("a.csv", hash)
		must(t, os.WriteFile("a.csv", []byte(text), 0o600))
		if got, want := hasChanged("a.csv", hash), text != "1\n"; got != want {
			t.Errorf("with %q, hasChanged = %v", text, got)
		}
	}
}

// A month of release 0.10.0 may have run on an edited file, which must then stay in use.
func TestEditIsDamageOnlyInNewMonths(t *testing.T) {
	newBank(t, map[string]string{AccountsFile: "1,0.5\n"})
	written := fmt.Sprintf(`"written":{"accounts.csv":{"size":6,"hash":%q}}}`, HashFile(AccountsFile))
	for record, wantDamage := range map[string]bool{`"checks":1,`: true, "": false} {
		must(t, Write(RecordFile("."), []byte(`{"version":1,"export":"e",`+record+written)))
		must(t, Write(AccountsFile, []byte("1,0.9\n")))
		if err := CheckData(".", AccountsFile); (err != nil) != wantDamage {
			t.Errorf("with %q, an edit gives %v", record, err)
		}
		must(t, Write(AccountsFile, []byte("1,0")))
		if CheckData(".", AccountsFile) == nil {
			t.Errorf("with %q, a cut file is accepted", record)
		}
	}
}
