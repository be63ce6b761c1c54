package cache

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"riskprop/crypto/fixed"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest/long"
)

const margin = "id_source,bank_source,id_destination,bank_destination,amount\nb1x,bob,a1,alice,1\n"

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// folder is a directory with one month's data, and a Reader that records whether it had to parse
// the files.
type folder struct {
	Reader
	data     string
	parsed   bool
	failures int
}

func newFolder(t *testing.T, month int) *folder {
	const size = 60
	f := &folder{data: t.TempDir()}
	f.Reader = Reader{store.CacheDir(f.data), true, func(string, int) { f.parsed = true }, func(error) { f.failures++ }}
	random := rand.New(rand.NewPCG(uint64(month), 0))
	accounts := []byte("id,risk_score,own_funds\n")
	for i := range size {
		accounts = fmt.Appendf(accounts, "a%d,0.25,7\n", i)
	}
	rows := []byte("id_source,bank_source,id_destination,bank_destination,amount,day,date,kind\n")
	for i := range 3000 {
		rows = fmt.Appendf(rows, "b%d,bob,a%d,alice,%d.5,%d,2026-%02d-%02d,\n",
			random.IntN(900), random.IntN(size), random.IntN(99), i%28, month, 1+i%28)
	}
	f.write(store.AccountsFile, accounts)
	f.write(store.TransactionsFile, rows)
	return f
}

// write writes a file with a fixed modification time, so that the cache must detect changes by
// content.
func (f *folder) write(name string, data []byte) {
	check(os.WriteFile(filepath.Join(f.data, name), data, 0o600))
	check(os.Chtimes(filepath.Join(f.data, name), time.Time{}, time.Unix(1e9, 0)))
}

func (f *folder) edit(name, old, with string) {
	f.write(name, bytes.Replace(must(os.ReadFile(filepath.Join(f.data, name))), []byte(old), []byte(with), 1))
}

func (f *folder) files() ledger.Files {
	f.parsed = false
	return must(config.ReadBank(f.data))
}

// digests returns l's cached digest and one recomputed from its content.
func digests(l *ledger.Ledger) [2][32]byte { return [2][32]byte{l.Digest(), new(*l).Digest()} }

func TestLedgerCacheInvalidation(t *testing.T) {
	f := newFolder(t, 1)
	rules, banks := ledger.Rules{Reconcile: true}.Itemized().Compacted(), []string{"alice", "bob"}
	for _, step := range []struct {
		name   string
		change func()
	}{
		{"at first", func() {}},
		{"an amount", func() { f.edit(store.TransactionsFile, ".5,", ".6,") }},
		{"a score", func() { f.edit(store.AccountsFile, "0.25", "0.35") }},
		{"a margin", func() { f.write(store.MarginFile, []byte(margin)) }},
		{"the margin", func() { f.edit(store.MarginFile, "x,", "y,") }},
		{"a rule", func() { rules.MinAmount = fixed.Units(100_000) }},
		{"the banks", func() { banks = banks[:1] }},
		{"damage", func() { f.edit(filepath.Join(store.CacheDir(""), "ledger"), "a59", "a60") }},
		{"deletion", func() { check(os.RemoveAll(f.Dir)) }},
	} {
		step.change()
		want := digests(must(f.files().Read(rules, "alice", banks)))
		for _, parses := range []bool{true, false} {
			if got := digests(must(f.Ledger(f.files(), rules, "alice", banks))); got != want || f.parsed != parses {
				t.Errorf("%s: digest %x, want %x; parsed %v, want %v", step.name, got, want, f.parsed, parses)
			}
		}
	}
	rules.Itemize = false
	if l := must(f.Ledger(f.files(), rules, "alice", banks)); f.parsed || l.Payments != nil {
		t.Errorf("without Itemize: parsed %v, with payments %v", f.parsed, l.Payments != nil)
	}
	for _, path := range []string{f.Dir, filepath.Join(f.Dir, "ledger")} {
		if mode := must(os.Stat(path)).Mode(); mode&0o077 != 0 && runtime.GOOS != "windows" {
			t.Errorf("%s has the mode %v", path, mode)
		}
	}
}

func TestWritingIsOptional(t *testing.T) {
	f := newFolder(t, 1)
	read := func() {
		must(f.Ledger(f.files(), ledger.Rules{Reconcile: true}.Itemized().Compacted(), "alice", []string{"alice"}))
	}
	f.Write = false
	read()
	if _, err := os.Stat(f.Dir); err == nil {
		t.Error("a reader without Write has made the folder")
	}
	f.Write = true
	f.write(store.CacheDir(""), nil)
	read()
	check(os.Remove(f.Dir))
	read()
	read()
	if f.failures != 1 || f.parsed {
		t.Errorf("%d failures; parsed after the obstacle was gone: %v", f.failures, f.parsed)
	}
}

func TestTrainingIsTheSameFromTheCache(t *testing.T) {
	long.Gate(t)
	earlier := []*folder{newFolder(t, 1), newFolder(t, 2)}
	now := learn.Month{Features: must(learn.Read(t.Context(), newFolder(t, 3).files(), "alice"))}
	labels := []byte("id,label,date\n")
	for i := range 12 {
		labels = fmt.Appendf(labels, "a%d,reported,2026-%02d\n", i, 1+i%3)
	}
	now.Labels = must(ledgertest.Labels(now.Ledger, ledger.File{Data: labels}))
	now.Dates = now.Labels.Dates
	train := func(read func(*folder) *learn.Features) string {
		h := must(learn.NewHistory([]learn.Month{{Features: read(earlier[0])}, {Features: read(earlier[1])}, now}))
		var files bytes.Buffer
		check(must(learn.Pipeline{Seed: 1, Judge: true}.Run(t.Context(), h)).Model.Encode(&files))
		check(must(h.Release(func(sum, _ int64) (int64, error) { return sum, nil })).Encode(&files))
		return files.String()
	}
	inMemory := func(f *folder) *learn.Features { return must(learn.Read(t.Context(), f.files(), "alice")) }
	cached := func(f *folder) *learn.Features { return must(f.EarlierMonth(t.Context(), f.files(), "alice")) }
	for _, f := range earlier {
		f.Keep(t.Context(), f.files(), inMemory(f))
	}
	earlier[0].edit(store.AccountsFile, ",7\n", ",9\n")
	want := train(inMemory)
	if got := train(cached); got != want || !earlier[0].parsed || earlier[1].parsed {
		t.Errorf("the same model: %v; parsed: %v and %v", got == want, earlier[0].parsed, earlier[1].parsed)
	}
	entry := filepath.Join(earlier[1].Dir, "features")
	check(os.Truncate(entry, must(os.Stat(entry)).Size()-1))
	if train(cached) != want {
		t.Error("damaged values have changed the model")
	}
	deletedMeanwhile := func(f *folder) *learn.Features {
		defer os.RemoveAll(f.Dir)
		return cached(f)
	}
	if train(deletedMeanwhile) != want {
		t.Error("deleting the cache has changed the model")
	}
	unwritten := func(f *folder) *learn.Features {
		f.Write = false
		check(os.RemoveAll(f.Dir))
		features := cached(f)
		f.parsed = false
		return features
	}
	if got := train(unwritten); got != want || earlier[0].parsed {
		t.Errorf("without entries, the same model: %v; parsed again: %v", got == want, earlier[0].parsed)
	}
}

// Prepared gives the same features and ledger as reading each separately. It parses the files once,
// unless a row that the two readers treat differently forces a second pass.
func TestPreparedIsParsedOnce(t *testing.T) {
	rules, banks := ledger.Rules{Reconcile: true, OwnFunds: true}.Itemized().Compacted(), []string{"alice", "bob"}
	table := func(features *learn.Features, err error) string {
		if err != nil {
			return err.Error()
		}
		var text bytes.Buffer
		check(features.WriteCSV(&text))
		return fmt.Sprint(features.Payments, &text)
	}
	for row, want := range map[string]int{
		"a1,alice,x,outside,5,3,,": 1, "a1,alice,,,5,3,,withdrawal": 1, ",,a1,alice,5,3,,cash": 1,
		"a1,alice,,outside,5,3,,": 1, "N/A,bob,a1,alice,5,3,,": 1, "a1,alice,B1,bob,5,3,,withdrawal": 1,
		"a1,alice,,outside,5,3,,withdrawal": 2, "closed,alice,a1,alice,5,3,,": 2, "B1,bob,N/A,alice,5,3,,": 2,
		"a1,alice,1.2E+15,outside,5,3,,": 2, "a1,alice,x,outside,5,Monday,,": 2, "a1,alice,x,BOB,5,3,,": 2,
	} {
		f := newFolder(t, 1)
		f.edit(store.TransactionsFile, "kind\n", "kind\n"+row+"\n")
		f.write(store.MarginFile, []byte(margin))
		passes, last := 0, 100
		f.Progress = func(_ string, percent int) {
			if percent <= last {
				passes++
			}
			last = percent
		}
		p, err := f.Prepared(t.Context(), f.files(), rules, "alice", banks)
		if table(p.Features, err) != table(learn.Read(t.Context(), f.files(), "alice")) || passes != want {
			t.Errorf("%s: other features, or %d passes in place of %d", row, passes, want)
		}
		if want > 1 {
			continue
		}
		scores := make([]float64, len(p.Features.Ledger.Accounts))
		f.write(store.AccountsFile, must(p.Features.Ledger.RescoreSent(f.files().Accounts, scores, scores)))
		p.Rescored(t.Context(), f.files())
		must(f.EarlierMonth(t.Context(), f.files(), "alice"))
		got, fresh := must(f.Ledger(f.files(), rules, "alice", banks)), must(f.files().Read(rules, "alice", banks))
		if digests(got) != digests(fresh) || len(got.Payments.List) != len(fresh.Payments.List) || passes != 1 {
			t.Errorf("%s: another ledger after rescoring, or %d passes", row, passes)
		}
	}
}
