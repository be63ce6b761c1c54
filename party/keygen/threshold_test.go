package keygen

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// falseValue identifies one value that a lone cheat changes in an otherwise valid key generation.
type falseValue struct {
	members, threshold int
	route
	index int // position in the message
}

// plot returns a plot in which the sender deals true primes, and does not yet change the value.
func (v falseValue) plot(t *testing.T) *plot {
	x := newForgeryWithThreshold(t, schema.ManifestVersion4, v.members, v.threshold, 256).plot(v.from, v.from)
	x.dealPrimes()
	return x
}

// falseValues lists, in a fixed order, the first and last value of the messages that cheat sends to
// everybody, to the first two members and to the last two.
func falseValues(t *testing.T, members, threshold, cheat int) (list []falseValue) {
	v := falseValue{members: members, threshold: threshold, route: route{from: cheat}}
	control := v.plot(t)
	acceptedKey(t, control.run(t))
	routes := slices.SortedFunc(maps.Keys(control.sent), func(a, b route) int {
		return cmp.Or(cmp.Compare(a.round, b.round), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	for _, v.route = range routes {
		toMiddle := v.to > 1 && v.to < members-2
		// A false value in biprime only discards the candidate, and the search continues.
		if v.from != cheat || v.to == cheat || toMiddle || v.round == "biprime" {
			continue
		}
		for _, v.index = range slices.Compact([]int{0, len(control.sent[v.route]) - 1}) {
			list = append(list, v)
		}
	}
	return list
}

// check runs the key generation with the false value, and reports whether it stopped.
func (v falseValue) check(t *testing.T) (stopped bool) {
	x := v.plot(t)
	offset := num(1)
	if slices.Contains([]string{"share", "product", "rescale", "product.2"}, v.round) {
		offset = x.modulus // invisible in both theta rounds
	}
	x.add(v.from, v.round, v.index, offset, v.to)
	readers := x.run(t)
	auditor := readers[0]
	if v.round == "respond" || v.round == "check" { // every share counts, even beyond the first 2t+1
		checkFailure(t, readers, v.round, errDegree)
	}
	if auditor.Machine.Done() {
		key := acceptedKey(t, readers)
		if key.N.Cmp(x.modulus) != 0 {
			t.Errorf("the accepted modulus is %v, want %v", key.N, x.modulus)
		}
		members := readers[1:]
		x.checkDecryption(t, key, members[:v.threshold+1])
		x.checkDecryption(t, key, members[len(members)-v.threshold-1:])
		return false
	}
	for _, r := range readers {
		if r.Err() == nil || !party.VerdictOf(r.Err()).Ended() || r.Machine.Number() != auditor.Machine.Number() {
			t.Errorf("%q ends in %s with %v, want a final error in %s, where the auditor ends",
				r.Machine.Self(), r.Machine.Name(), r.Err(), auditor.Machine.Name())
		}
	}
	return true
}

// TestOneFalseValueAtALowThreshold covers thresholds below the largest, where some members neither
// deal nor multiply. All honest members and the auditor must stop in the same round, or accept a
// correct key because the value was the sender's free choice or is never used.
func TestOneFalseValueAtALowThreshold(t *testing.T) {
	long.Gate(t)
	values := slices.Concat(
		falseValues(t, 5, 1, 0), falseValues(t, 5, 1, 4), // a dealer, and a member that is none
		falseValues(t, 6, 2, 0), falseValues(t, 6, 2, 5))
	if !long.Enabled() { // keep the check round, and one in seven of the others
		random := rand.New(rand.NewPCG(1, 2))
		values = slices.DeleteFunc(values, func(v falseValue) bool { return v.round != "check" && random.IntN(7) > 0 })
	}
	ran, stopped := 0, 0
	for _, v := range values {
		name := fmt.Sprintf("n=%d t=%d %s[%d] from %d to %d", v.members, v.threshold, v.round, v.index, v.from, v.to)
		t.Run(name, func(t *testing.T) {
			ran++
			if v.check(t) {
				stopped++
			}
		})
	}
	if ran == len(values) && stopped < ran/4 { // -run may select only some
		t.Errorf("%d of %d key generations stopped, want at least a quarter", stopped, ran)
	}
}
