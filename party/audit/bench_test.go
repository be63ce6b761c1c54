//go:build linux

package audit

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/mem"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
	"riskprop/exampledata"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/testbed"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// benchAccounts is the total number of accounts across all banks.
const benchAccounts = 60000

// exportPropagation runs a three-iteration propagation with a 2048-bit key. It returns the key and
// the path of alice's export, which contains no key generation.
func exportPropagation(b *testing.B) (path string, key *keygen.Done) {
	b.Helper()
	ids, consortium := testbed.KnownIdentities(b)
	roster := consortium.Roster()
	dealt, shares := pailliertest.Deal(sample.Stream([32]byte{1}), 2048, roster.Len(), 1)
	key = &keygen.Done{Key: dealt, ID: keygen.KeyID(dealt, roster)}
	manifest := schema.PropagateManifest{Version: schema.ManifestVersion1, Session: "run", Roster: roster.Digest(),
		Key: key.ID, KeySession: "keys",
		Periods: 1, Delta: []uint64{1 << 31, 1 << 31, 1 << 31}, ScoreBits: config.DefaultScoreBits, WeightBits: config.DefaultWeightBits, MaxEdges: config.DefaultMaxEdges}
	folders, err := exampledata.Random(exampledata.Config{Banks: 3, Accounts: benchAccounts, Transactions: 2 * benchAccounts, Periods: 1, Seed: 1})
	if err != nil {
		b.Fatal(err)
	}
	var machines []*party.Machine
	for i, f := range folders {
		l, err := ledgertest.Read(ledger.Rules{}, f.Bank, roster.Names(),
			ledger.File{Name: "accounts", Data: f.Accounts}, ledger.File{Name: "transactions", Data: f.Transactions})
		if err != nil {
			b.Fatal(err)
		}
		id, err := ids[i].Party()
		if err != nil {
			b.Fatal(err)
		}
		m, err := propagate.NewMachine(propagate.Config{Manifest: manifest, Roster: roster, Key: dealt, KeyID: key.ID, Share: shares[i], Ledger: l}, id)
		if err != nil {
			b.Fatal(err)
		}
		machines = append(machines, m)
	}
	log, store := partytest.NewLog(roster), mem.NewStore() // no replay: benchmark setup
	if err := partytest.Run(log, machines...); err != nil {
		b.Fatal(err)
	}
	for _, subject := range log.Order {
		if err := store.Open(nil).Append(b.Context(), subject, log.Records[subject]); err != nil {
			b.Fatal(err)
		}
	}
	path = filepath.Join(b.TempDir(), "run.rplog")
	sessions := []party.Session{{Proto: schema.Propagate, ID: "run", Roster: roster}}
	if err := evidence.Write(b.Context(), path, consortium, evidence.Reader{Log: store.Open(nil), Name: "alice"}, sessions, func(int64) {}); err != nil {
		b.Fatal(err)
	}
	return path, key
}

// timeSpent accumulates wall-clock and CPU time, in seconds.
type timeSpent struct{ clock, cpu float64 }

// add adds the time spent since the wall-clock reading begun and the CPU time reading cpu.
func (s *timeSpent) add(begun time.Time, cpu float64) {
	s.clock += time.Since(begun).Seconds()
	s.cpu += cpuSeconds() - cpu
}

// BenchmarkPropagation compares auditing an exported propagation with hashing the same file with
// SHA-256. It measures wall-clock time, which users experience, and CPU time, which is less
// sensitive to other load.
func BenchmarkPropagation(b *testing.B) {
	path, key := exportPropagation(b)
	var hashing, auditing timeSpent
	var megabytes float64
	for b.Loop() {
		begun, cpu := time.Now(), cpuSeconds()
		file, err := identify(path)
		if err != nil {
			b.Fatal(err)
		}
		hashing.add(begun, cpu)
		begun, cpu = time.Now(), cpuSeconds()
		a := newAudit(Options{Files: []string{path}})
		a.replayer.keys["keys"] = key
		if err := a.open(b.Context()); err != nil {
			b.Fatal(err)
		}
		if r, err := a.report(b.Context()); err != nil || !r.Holds {
			b.Fatal(r, err)
		}
		a.close()
		auditing.add(begun, cpu)
		megabytes += float64(file.Bytes) / 1e6
	}
	b.ReportMetric(megabytes/auditing.clock, "MB/s")
	b.ReportMetric(megabytes/hashing.clock, "SHA-256-MB/s")
	b.ReportMetric(hashing.clock/auditing.clock, "of-SHA-256")
	b.ReportMetric(hashing.cpu/auditing.cpu, "of-SHA-256-in-CPU-time")
	b.ReportMetric(float64(resourceUsage().Maxrss)/1e3, "peak-MB")
}

func resourceUsage() (u syscall.Rusage) {
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only on invalid arguments
	return u
}

func cpuSeconds() float64 {
	u := resourceUsage()
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
