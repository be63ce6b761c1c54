//go:build unix

package blackbox_test

import (
	"fmt"
	"math"
	"syscall"
	"testing"
	"time"

	"riskprop/crypto/biprime"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// work is the CPU time of all parties, and the bytes that they write.
type work struct{ seconds, bytes float64 }

func (w *work) add(other work, factor float64) {
	w.seconds += factor * other.seconds
	w.bytes += factor * other.bytes
}

// meter runs the sessions of one version round by round, and adds up their work.
type meter struct {
	version uint8
	form    *biprime.Form
	log     *partytest.Log
	readers []*partytest.Reader

	// A cycle lasts from one moduli round to the next. All other work of a key generation is
	// independent of its luck.
	cycles, fixed, rest work
	pending             work // work since the last moduli round, or since the start of the session
	cycleCount          int
	sessions            int
}

func (m *meter) start(b *testing.B, ledgers []*ledger.Ledger, names []string) {
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		b.Fatal(err)
	}
	manifest := schema.PropagateManifest{Version: m.version, Session: "run", Roster: roster.Digest(), Periods: 1,
		KeyBits: uint32(m.form.Bits), Threshold: uint32(len(names)-1) / 2, MaxEdges: schema.MaxEdges1,
		AlertShare: 20_000, Neighbourhood: true, ScoreBits: 44, WeightBits: 40}
	m.log = partytest.NewLog(roster) // no replay: this benchmark measures running time
	m.readers = nil
	m.sessions++
	for i, id := range ids {
		config := propagate.Config{Manifest: manifest, Roster: roster, Ledger: ledgers[i]}
		machine, err := propagate.NewMachine(config, id)
		if err != nil {
			b.Fatal(err)
		}
		m.readers = append(m.readers, partytest.NewReader(m.log, machine))
	}
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only on invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

// round runs all parties through their current round.
func (m *meter) round(b *testing.B) {
	first := m.readers[0].Machine
	number, plan := first.Number(), first.Round().Plan()
	records, begun := len(m.log.Order), cpuSeconds()
	for moved := true; moved; {
		moved = false
		for _, r := range m.readers {
			if r.Machine.Number() != number {
				continue
			}
			stepped, err := r.Step()
			if err != nil {
				b.Fatal(err)
			}
			moved = moved || stepped
		}
	}
	done := work{seconds: cpuSeconds() - begun}
	for _, subject := range m.log.Order[records:] {
		done.bytes += float64(len(m.log.Records[subject]))
	}

	switch {
	case plan.Phase != schema.Keygen:
		m.rest.add(done, 1)
	case plan.Name == "moduli" && plan.Attempt > 1:
		m.cycles.add(m.pending, 1)
		m.cycleCount++
		m.pending = done
	case plan.Name == "moduli":
		m.fixed.add(m.pending, 1)
		m.pending = done
	case plan.Name == "prove":
		m.fixed.add(m.pending, 1)
		m.fixed.add(done, 1)
		m.pending = work{}
	default:
		m.pending.add(done, 1)
	}
}

// keygen returns the work of a key generation that needs the expected number of batches.
func (m *meter) keygen() work {
	const batch = 384
	batches := 1 / (1 - math.Pow(1-1/float64(m.form.Expected), batch))
	var expected work
	expected.add(m.fixed, 1/float64(m.sessions))
	expected.add(m.cycles, (batches-1)/float64(m.cycleCount))
	return expected
}

// BenchmarkVerifiedKey reports the CPU time and bytes of protocol 7 relative to protocol 6, for the
// key generation at average luck and for the rest of a session. It uses a 2048-bit key, alerts and
// 3,000 accounts. The two sessions take turns, so that a change in the machine's speed affects both.
func BenchmarkVerifiedKey(b *testing.B) {
	for _, banks := range []int{3, 9} {
		b.Run(fmt.Sprint(banks, "_banks"), func(b *testing.B) {
			ledgers, names := generatedLedgers(b, ledger.Rules{Reconcile: true, Neighbourhood: true}, banks, 3000)
			old, verified := &meter{version: schema.ManifestVersion3}, &meter{version: schema.ManifestVersion4}
			old.form, _ = biprime.NewForm(2048, banks) // the arguments are valid
			verified.form, _ = biprime.NewPublicForm(2048, banks)
			for b.Loop() {
				old.start(b, ledgers, names)
				verified.start(b, ledgers, names)
				takeTurns(b, "scores.0.0", old, verified)
				takeTurns(b, "done", old, verified)
			}
			if old.cycleCount == 0 || verified.cycleCount == 0 {
				b.Fatal("every first batch held a modulus, so no cycle was measured: run the benchmark again")
			}
			b.ReportMetric(verified.keygen().seconds, "key_cpu_s")
			b.ReportMetric(verified.keygen().bytes/1e6, "key_MB")
			b.ReportMetric(verified.keygen().seconds/old.keygen().seconds, "key_time")
			b.ReportMetric(verified.keygen().bytes/old.keygen().bytes, "key_bytes")
			b.ReportMetric(verified.rest.seconds/old.rest.seconds, "rest_time")
			b.ReportMetric(verified.rest.bytes/old.rest.bytes, "rest_bytes")
		})
	}
}

// takeTurns runs one round of each session in turn, until all have reached the named round.
func takeTurns(b *testing.B, until string, meters ...*meter) {
	for moved := true; moved; {
		moved = false
		for _, m := range meters {
			if m.readers[0].Machine.Name() != until {
				m.round(b)
				moved = true
			}
		}
	}
}
