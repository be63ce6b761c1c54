package cost

import (
	"riskprop/crypto/biprime"
	"riskprop/crypto/ladder"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

const (
	// AlertRounds is about the number of rounds that a key and the comparison add to a session, as
	// status lists them. One that is completed by votes counts twice.
	AlertRounds = 150
	// flagRounds is a typical number of rounds of flags. The data decide it.
	flagRounds = 20
	// KeySeconds is the CPU time for a byte that a key generation writes, and ComparisonSeconds for
	// one of the comparison, from bench --processes --alert-share 0.02 --banks 9.
	KeySeconds, ComparisonSeconds = 5e-8, 2e-8
)

// Key returns the bytes that the first of n members writes in a key generation: the mean, and the
// 99th percentile. No member writes more. The sizes are those of party/PROTOCOL.md, sections 2.2 to
// 2.6; the later rounds add little.
func Key(m schema.KeygenManifest, n int) (mean, high int) {
	form, err := biprime.NewForm(int(m.KeyBits), n)
	if err != nil {
		return 0, 0 // no such session starts
	}
	sieve := 2 * n * int(m.Threshold) * len(form.M.Bytes())
	candidate := sieve + (3*n+3)*form.FieldWidth()
	// The last batch is half used, and one more is prepared in vain.
	spare := 3 * int(m.Batch) / 2
	// The search is memoryless, and ln 100 is 4.6.
	return candidate * (form.Expected + spare), candidate * (form.Expected*46/10 + spare)
}

// KeyRead returns about what a member reads of a key generation in which the first writes so much.
// The measured factor is 1.1 for short keys, and 1.16 for three banks and 2048 bits.
func KeyRead(written int) int { return written * 6 / 5 }

// Comparison returns the bytes that the busiest member writes and reads from deal to release, if
// the n members have so many accounts on average; party/PROTOCOL.md, sections 4.5 and 4.6.
func Comparison(m schema.PropagateManifest, n, accounts int) (written, read int) {
	if m.AlertShare == 0 {
		return 0, 0
	}
	t := int(m.Threshold)
	bits := ladder.Fraction + propagate.Rules(m).AlertBits()
	products := 0
	for bit := range bits {
		products += n * ladder.Products(t+1, bit)
	}
	planes := ladder.Sharing{Parties: n}.Planes()
	list := planes * ladder.Size(accounts)
	dealt := (n - t) * bits * (t + 1) * list
	broadcast := n * (flagRounds*list + bits*planes*ladder.Size(m.Budget(accounts)))
	return dealt + (n-t)*products*list + broadcast, dealt + min(n-t, 2*t+1)*products*list + n*broadcast
}

// Quota returns an upper estimate of what a bank writes, rounded up to 10 MB. The search for a key
// exceeds twice its 99th percentile in one of 10,000 runs.
func Quota(keygen schema.KeygenManifest, m schema.PropagateManifest, ledgers []*ledger.Ledger) int64 {
	const unit = 10_000_000
	var accounts, edges int
	for _, l := range ledgers {
		accounts, edges = max(accounts, len(l.Accounts)), max(edges, l.Len())
	}
	_, key := Key(keygen, len(ledgers))
	ciphertexts := accounts*(m.Iterations()*int(m.Periods)+len(ledgers)) + edges*(m.Iterations()+1)
	comparison, _ := Comparison(m, len(ledgers), accounts)
	size := int64(2*key+comparison) + int64(ciphertexts)*int64(keygen.KeyBits/4)
	return (size/unit + 1) * unit
}
