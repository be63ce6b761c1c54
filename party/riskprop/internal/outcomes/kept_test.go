package outcomes

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/riskprop/internal/notify"
)

type testBank struct {
	testing.TB
	*config.Party
}

func newTestBank(t testing.TB) testBank {
	dir := t.TempDir()
	return testBank{t, &config.Party{Name: "alice", State: dir, Data: filepath.Join(dir, "MONTH"),
		Monthly: &config.Monthly{Labels: filepath.Join(dir, store.LabelsFile)}}}
}

func (b testBank) write(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}

func (b testBank) readLabels(labels string) *Snapshot {
	b.write(b.Monthly.Labels, labels)
	return NewReader(b.Party, "2026-11", false, new(notify.Notifier), nil).Read()
}

const releasedCopy = `{"version":1,"peak":1,"events":[{"id":"z","word":"SAR","meaning":"reported","date":20261015}]}`

// FuzzCopy checks that the saved copy of the outcomes is rebuilt whatever it contained. If the
// labels file is then emptied, the copy must still list the reported account.
func FuzzCopy(f *testing.F) {
	for _, seed := range []string{"", "[]", `{"version":1}`, releasedCopy, releasedCopy[:50], releasedCopy + "x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		b := newTestBank(t)
		for _, labels := range []string{"", "id,label,date,rule\na,SAR,2026-10,1\na,No SAR,2026-10,2\n"} {
			b.write(b.Store().OutcomesFile(), text)
			b.readLabels(labels)
		}
		if got := b.readLabels("").Reported; len(got) != 1 || got[0].ID != "a" {
			t.Error(got)
		}
	})
}

func TestSavedCopyFromEarlierRelease(t *testing.T) {
	for text, want := range map[string]int{releasedCopy: 1, releasedCopy[:len(releasedCopy)-2]: 0} {
		b := newTestBank(t)
		b.write(b.Store().OutcomesFile(), text)
		if got := b.readLabels("").State; got.Reported != want {
			t.Errorf("%s: %+v", text, got)
		}
	}
}

func TestTrainingDigestOfARelease(t *testing.T) {
	o := newTestBank(t).readLabels("id,label,date\nb,SAR,2026-09\nb,SAR,2026-10\na,SAR,\na,cleared,2026-11\n")
	labels := o.Journal.Labels(new(ledger.Ledger))
	if want := store.Digest(fmt.Append(nil, labels.Reports, labels.Outcomes)); o.TrainingDigest != want {
		t.Errorf("%s, want %s", o.TrainingDigest, want)
	}
}

func BenchmarkRead(b *testing.B) {
	const lines = 2_000_000
	for _, accounts := range []int{5000, lines} {
		b.Run(fmt.Sprint("accounts=", accounts), func(b *testing.B) {
			text := []byte("id,label,date\n")
			for i := range lines {
				word := []string{"SAR Filed", "No Action"}[min(i%19, 1)]
				text = fmt.Appendf(text, "NL00ALIC%010d,Closed - %s,2026-%02d-%02d\n", i%accounts, word, 1+i%11, 1+i%23)
			}
			labels := string(text)
			b.ReportAllocs()
			for b.Loop() {
				newTestBank(b).readLabels(labels).Labels(new(ledger.Ledger), none)
			}
		})
	}
}
