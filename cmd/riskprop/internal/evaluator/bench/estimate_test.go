package bench

import (
	"math"
	"testing"
	"time"

	memory "riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/propagate"
)

// measuredSamples returns sample measurements of four banks on two processors. Extrapolated to
// 12,800 accounts, each party's costs are:
//
//	             CPU s   MB written
//	data         51      100
//	encryption   100     1,000
//	scores       400     2,500         in two rounds
//	packing      100     25
//	opening      200     25
func measuredSamples() *Report {
	run := func(accounts int, x float64) runReport {
		phase := func(name string, cpu, megabytes float64) phaseReport {
			return phaseReport{Phase: name, cost: cost{CPU: cpu * x, Bytes: int64(megabytes * 1e6 * x)}}
		}
		return runReport{
			Accounts: accounts, Rounds: cost{Seconds: 1000, Bytes: int64(146e6 * x)}, Around: &cost{CPU: 4 + x},
			Phases: []phaseReport{phase(propagate.Setup, 1, 4), phase(propagate.Encryption, 4, 40),
				phase(propagate.Scores, 16, 100), phase(propagate.Packing, 4, 1), phase(propagate.Opening, 8, 1)},
		}
	}
	key := keygenRun{cost: cost{Bytes: 1}} // negligible
	return &Report{Parties: 4, Iterations: 3, Processors: 2, Server: &serverUsage{CPU: 6},
		Keygen: &keygenReport{Runs: []keygenRun{key, key}}, Runs: []runReport{run(128, 1), run(640, 5)}}
}

// sampleSerial is a party's single-threaded time in seconds, for measuredSamples at 12,800
// accounts.
const sampleSerial = 51 * memory.SerialData

func near(t *testing.T, name string, got, want float64) {
	t.Helper()
	if !(math.Abs(got-want) <= 1e-6*want) {
		t.Errorf("%s is %v, want %v", name, got, want)
	}
}

func TestExtrapolate(t *testing.T) {
	o := &Options{Banks: 4, Accounts: 12_800, Transactions: 30_000, Processors: 10, KeyBits: 4096}
	e := o.extrapolate(measuredSamples(), 0)
	near(t, "CPU", e.CPU, 851)
	near(t, "serial", e.Serial, sampleSerial)
	near(t, "around the rounds", e.overheadCPU, 26)
	near(t, "alone", e.Alone, sampleSerial+(851-sampleSerial)/10)
	near(t, "on this machine", e.Seconds, (4*851+100)/2)
	near(t, "log", float64(e.Log), 4*3650e6)
	near(t, "read", float64(e.Read), 3800e6)
	near(t, "transfer", e.Transfer, (3650+3800)/125.)
	if e.Memory != memory.Party(3200, 13_125, 4256, 4256, 4096) || e.Server != memory.Server(8) {
		t.Errorf("memory: %d and %d", e.Memory, e.Server)
	}

	// No message has 8 MB here. Ten times the accounts give rounds of 32,000 + 42,567 ciphertexts.
	larger := &Options{Banks: 4, Accounts: 128_000, Transactions: 300_000, KeyBits: 4096}
	if _, disk := larger.partySpace(); e.Disk != 0 || disk != 512<<20+2*74_567*1024 {
		t.Errorf("disk: %d, and %d for the larger session", e.Disk, disk)
	}

	grown := o.extrapolate(measuredSamples(), math.Log(2)/math.Log(20))
	near(t, "CPU with rows twice as dear", grown.CPU, 851+51)
	near(t, "serial with rows twice as dear", grown.Serial, 2*sampleSerial)

	one := measuredSamples()
	one.Processors = 1
	near(t, "serial, measured on one processor", o.extrapolate(one, 0).Serial, sampleSerial)
}

func TestEstimateOfASession(t *testing.T) {
	const data = sampleSerial + (51-sampleSerial)/10 // seconds of computation in the data phase
	// Fraction of the download that does not overlap with the upload. A party reads 3,800 MB.
	const late = 1 - memory.Hidden
	const trips = (7 + memory.KeyRounds) * memory.RoundTrips
	for name, c := range map[string]struct {
		Options
		seconds float64
	}{
		"processors are the limit": {Options{}, data + 0.8 + 30 + 20 + 10 + 20 + late*3800/125},
		"the line is":              {Options{Line: 8}, data + 100 + 3000 + 500 + 100 + 100 + late*3600},
		"the window is": {Options{RoundTrip: 8388608 * time.Microsecond},
			data + 3800 + late*3600 + trips*8.388608},
		"two workers":             {Options{Line: 1e6, Workers: 2}, data + 0.0008 + 60*(1-memory.Kept)/2 + 20 + late*0.0304},
		"many workers":            {Options{Line: 1e6, Workers: 100}, data + 0.0008 + 60*memory.Kept + 20 + late*0.0304},
		"workers outrun the line": {Options{Workers: 100}, data + 0.8 + 24 + 4 + 10*memory.Kept + 20 + late*3800/125},
	} {
		c.Banks, c.Accounts, c.Processors = 4, 12_800, 10
		e := c.extrapolate(measuredSamples(), 0)
		near(t, name, e.Session, c.seconds)
	}
}

// An estimate includes the cost of one average key generation, however long the sampled key
// searches took.
func TestEstimateOfAKey(t *testing.T) {
	o := &Options{Banks: 4, Accounts: 12_800, Processors: 10, Line: 8, RoundTrip: time.Millisecond}
	without := o.extrapolate(measuredSamples(), 0)
	for _, luck := range [][2]int64{{1, 30}, {30, 1}} {
		measured := measuredSamples()
		measured.meanKey, measured.Keygen = 20e6, new(keygenReport)
		for _, attempts := range luck {
			key := cost{CPU: float64(attempts), Bytes: attempts * 4e6}
			measured.Keygen.Runs = append(measured.Keygen.Runs, keygenRun{cost: key})
		}
		e := o.extrapolate(measured, 0)
		near(t, "CPU", e.CPU, without.CPU+5)
		near(t, "log", float64(e.Log), float64(without.Log)+4*20e6)
		near(t, "session", e.Session, without.Session+20)
	}
}

// Only a session with alerts waits for the rounds of the comparison.
func TestEstimateOfTheComparison(t *testing.T) {
	o := &Options{Banks: 4, Accounts: 12_800, Processors: 10, RoundTrip: time.Millisecond}
	measured := measuredSamples()
	without := o.extrapolate(measured, 0).Session
	measured.Runs[1].Phases = append(measured.Runs[1].Phases, phaseReport{Phase: propagate.Comparison})
	near(t, "session", o.extrapolate(measured, 0).Session, without+memory.AlertRounds*0.003)
}

// Use small monthly samples, which exercise the same code as large ones. This also affects the
// script tests, which run this binary.
func init() { monthSamples = [2]int{400, 1000} }

// Each sample costs a fixed 5 s plus 1 ms per account.
func TestEstimateOfAMonth(t *testing.T) {
	var local [2]float64
	for i, accounts := range monthSamples {
		local[i] = 5 + 0.001*float64(accounts)
	}
	o := &Options{Banks: 4, Accounts: 4_000_000, Transactions: 16_000_000}
	e := &estimateReport{Processors: 10, Session: 500, CPU: 4000, Serial: 60, overheadCPU: 140}
	const aroundSerial = 140 * memory.SerialData
	// Wall-clock seconds per CPU second.
	const pace = memory.SerialLocal + (1-memory.SerialLocal)/10
	m := o.extrapolateMonth(e, local, 0)
	near(t, "local serial", m.LocalSerial, 1005*memory.SerialLocal)
	near(t, "local", m.Local, 1005*pace)
	near(t, "month", m.Seconds, 1005*pace+500-aroundSerial-(140-aroundSerial)/10)
	near(t, "CPU", m.CPU, 1005+4000-140)
	near(t, "serial", m.Serial, 1005*memory.SerialLocal+60-aroundSerial)
	near(t, "memory", float64(m.Memory), float64(memory.Month(1_000_000, 7_000_000)))

	twice := math.Log(2) / math.Log(1e6/float64(monthSamples[1]))
	near(t, "local, with rows twice as dear", o.extrapolateMonth(e, local, twice).Local, 2005*pace)
	noisy := [2]float64{10, 9}
	near(t, "month from noisy samples", o.extrapolateMonth(e, noisy, 0).Seconds, e.Session)
	e.Memory = 1e12
	near(t, "memory of a larger session", float64(o.extrapolateMonth(e, local, 0).Memory), 1e12)
}

// Short messages are not prefetched, so on a slow link a session takes the upload time plus the
// download time.
func TestShortMessagesDoNotOverlap(t *testing.T) {
	o := &Options{Banks: 4, Accounts: 256, Processors: 10, Line: 0.008}
	e := o.extrapolate(measuredSamples(), 0)
	if e.Session < e.Transfer || e.Session > 1.001*e.Transfer {
		t.Errorf("%v seconds, of which %v are transfer", e.Session, e.Transfer)
	}
}
