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
	"riskprop/party/partytest"
	"riskprop/party/partytest/testbed"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// benchAccounts is the number of accounts of all banks together.
const benchAccounts = 60000

// propagation runs a propagation with a key of 2048 bits and the usual three iterations, and returns
// what alice would export, without the key generation.
func propagation(b *testing.B) (path string, key *keygen.Done) {
	b.Helper()
	ids, consortium := testbed.KnownIdentities(b)
	roster := consortium.Roster()
	dealt, shares := pailliertest.Deal(sample.Stream([32]byte{1}), 2048, roster.Len(), 1)
	key = &keygen.Done{Key: dealt, ID: keygen.KeyID(dealt, roster)}
	manifest := schema.PropagateManifest{Version: schema.ManifestVersion, Session: "run", Roster: roster.Digest(), Key: key.ID, KeySession: "keys",
		Periods: 1, Delta: []uint64{1 << 31, 1 << 31, 1 << 31}, ScoreBits: config.DefaultScoreBits, WeightBits: config.DefaultWeightBits, MaxEdges: config.DefaultMaxEdges}
	folders, err := exampledata.Random(exampledata.Config{Banks: 3, Accounts: benchAccounts, Transactions: 2 * benchAccounts, Periods: 1, Seed: 1})
	if err != nil {
		b.Fatal(err)
	}
	var machines []*party.Machine
	for i, f := range folders {
		l, err := ledger.Read(ledger.Rules{}, f.Bank, roster.Names(), ledger.File{Name: "accounts", Data: f.Accounts}, ledger.File{Name: "transactions", Data: f.Transactions})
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
	log, store := partytest.NewLog(roster), mem.NewStore() // no replay: it measures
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

// spent is time in seconds: by the clock, and of all processors together.
type spent struct{ clock, cpu float64 }

// add adds what has been spent since begun, when the process had used cpu seconds.
func (s *spent) add(begun time.Time, cpu float64) {
	s.clock += time.Since(begun).Seconds()
	s.cpu += cpuSeconds() - cpu
}

// BenchmarkPropagation audits a propagation from a file, and compares that with SHA-256 over the same
// file: by the clock, as a person waits for it, and in CPU time, which does not depend on what else
// the machine does.
func BenchmarkPropagation(b *testing.B) {
	path, key := propagation(b)
	var hashing, auditing spent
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
	b.ReportMetric(float64(used().Maxrss)/1e3, "peak-MB")
}

func used() (u syscall.Rusage) {
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for wrong arguments
	return u
}

func cpuSeconds() float64 {
	u := used()
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
