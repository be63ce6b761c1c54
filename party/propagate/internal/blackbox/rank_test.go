package blackbox_test

import (
	"bytes"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

var threeWay = ladder.Sharing{Parties: 3, Threshold: 1}

// newRankedSession returns a repeatable session of version 5 among three banks.
func newRankedSession(t *testing.T, ledgers []*ledger.Ledger, share uint32) *session6 {
	return newSeededSession(t, schema.ManifestVersion5, ledgers, func(m *schema.PropagateManifest) {
		m.AlertShare = share
	})
}

// accountRows returns count accounts whose ids begin with prefix, and whose scores are score(i).
func accountRows(prefix string, count int, score func(i int) float64) (rows string) {
	for i := range count {
		rows += fmt.Sprintf("%s%03d,%v\n", prefix, i, score(i))
	}
	return rows
}

// A rankingWatch follows the rankings of three banks as every reader of the log can.
type rankingWatch struct {
	shares [3][][]byte // by member and step
}

// of returns an alteration that applies alter, if any, and records the member's shares of outcomes.
func (w *rankingWatch) of(member int, alter alteration) alteration {
	return func(round string, chunk party.Chunk) party.Chunk {
		if alter != nil {
			chunk = alter(round, chunk)
		}
		if strings.HasPrefix(round, "rank.") && chunk.To == party.Everybody {
			w.shares[member] = append(w.shares[member], chunk.Data)
		}
		return chunk
	}
}

// replay returns each bank's finished ranking, and for each of its steps the positions that
// exceeded the pivot.
func (w *rankingWatch) replay(s *session6) (rankings [3]ladder.Ranking, above [3][][]uint32) {
	for owner, l := range s.ledgers {
		rankings[owner] = ladder.NewRanking(len(l.Accounts), s.configs[0].Manifest.Budget(len(l.Accounts)))
	}
	for step := range w.shares[0] {
		outcomes, err := threeWay.Open([][]byte{w.shares[0][step], w.shares[1][step], w.shares[2][step]})
		first := 0
		for owner, r := range rankings {
			if positions, _ := r.Question(); err == nil && !r.Done() {
				above[owner] = append(above[owner], nil)
				rankings[owner], err = r.Next(func(i int) bool {
					if ladder.Bit(outcomes, first+i) == 1 {
						above[owner][step] = append(above[owner][step], positions[i])
					}
					return ladder.Bit(outcomes, first+i) == 1
				})
				first += len(positions)
			}
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	return rankings, above
}

// flipDealt returns chunk, one of three that dealer deals, as if the secret bits were XORed with
// the list flips. The shares stay consistent.
func flipDealt(dealer int, chunk party.Chunk, flips []byte) party.Chunk {
	if chunk.To == dealer {
		return chunk
	}
	chunk.Data = slices.Clone(chunk.Data)
	for _, secret := range [][]byte{flips, make([]byte, len(flips))} { // the two seeds cancel
		shares := maps.Collect(threeWay.Deal(dealer, threeWay.Embed(secret), sample.Hash("seed")))
		subtle.XORBytes(chunk.Data, chunk.Data, shares[chunk.To])
	}
	return chunk
}

// Only accounts with a value become alerts, although the budget is always filled. Bob's budget
// covers all his accounts, and charlie has none.
func TestRankingEqualsPlainAtTheEdges(t *testing.T) {
	long.NoRace(t)
	payments := paymentFromBob("a000", "5") + paymentFromBob("a001", "5")
	zero := func(int) float64 { return 0 }
	banks := [3]books{{accountRows("a", 38, zero) + "r1,1\nr2,1\n", payments, ""}, {"x,0.8\n", payments, ""}}
	for share, budget := range map[uint32]int{200_000: 8, schema.ShareUnit: 40} {
		s := newRankedSession(t, readBooks(t, protocol5(), banks), share)
		done := s.finish(s.readers(s.log(t))...)
		s.checkAgainstPlain(done)
		alerts := slices.DeleteFunc(slices.Clone(done[0].Scores), func(s ledger.Score) bool { return s.Local })
		if len(alerts) != 2 || alerts[0].ID != "a000" || alerts[1].ID != "a001" {
			t.Errorf("share %d: alice's alerts are %+v", share, alerts)
		}
		want := fmt.Sprintf(`[{"bank":"alice","accounts":40,"budget":%d,"released":%[1]d},`+
			`{"bank":"bob","accounts":1,"budget":1,"released":1},`+
			`{"bank":"charlie","accounts":0,"budget":0,"released":0}]`, budget)
		if got, err := json.Marshal(done[3].Report.Alerts); err != nil || string(got) != want {
			t.Errorf("share %d: the auditor counts %s, %v", share, got, err)
		}
	}
}

// The counts of a ladder keep their fields, even if they are 0.
func TestCountsOfALadderKeepTheirFields(t *testing.T) {
	long.NoRace(t)
	s := alertRing(t, schema.ManifestVersion4)
	got, err := json.Marshal(s.finish(s.readers(s.log(t))...)[3].Report.Alerts[1])
	if want := `{"bank":"bob","accounts":1,"budget":1,"released":1,"crowded":0,"tied":0}`; string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

// Equal values win their places whatever their ids are.
func TestTiesFavourNoAccount(t *testing.T) {
	long.NoRace(t)
	banks := [3]books{{accounts: accountRows("a", 120, func(int) float64 { return 0.25 })}}
	s := newRankedSession(t, readBooks(t, protocol5(), banks), 500_000)
	var won [3]int // by third of the ids
	for i, score := range s.finish(s.readers(s.log(t))...)[0].Scores {
		if !score.Local {
			won[i/40]++
		}
	}
	if slices.Min(won[:]) < 10 || won[0]+won[1]+won[2] != 60 {
		t.Errorf("the thirds of the accounts have %v alerts", won)
	}
}

// Apart from the random number of comparisons, the sizes of all messages after the key generation
// are the same with hidden reports as without, and for any scores.
func TestSizesDependOnNoScore(t *testing.T) {
	long.NoRace(t)
	sizes := func(book evenBook, reports int) map[string]int {
		book.version = schema.ManifestVersion5
		s := book.session(t, reports)
		log, seen := s.until("scores.0.0"), make(map[string]int)
		readers := s.readers(log, func(round string, chunk party.Chunk) party.Chunk {
			if !strings.HasPrefix(round, "rank.") || strings.HasPrefix(round, "rank.1.") {
				seen[fmt.Sprint(round, " to ", chunk.To)] += len(chunk.Data)
			}
			return chunk
		})
		seen[fmt.Sprint(s.finish(readers...)[3].Report.Alerts)] = 0
		return seen
	}
	want := sizes(evenBook{rules: protocol5(), paidByBob: 2, share: 100_000}, 0)
	got := sizes(evenBook{rules: protocol5(), score: 0.3, paidByBob: 2, share: 100_000}, 7)
	if !maps.Equal(got, want) || got["release to -1"] == 0 {
		t.Errorf("with reports: %v\nwithout: %v", got, want)
	}
}

// Alice deals the tie number 0 for all her accounts, whose values are equal. Her ranking then
// reaches its limit, and the session ends before any mask is released.
func TestEqualKeysReleaseNothing(t *testing.T) {
	long.Test(t)
	const accounts, tieBits = 100, 7
	banks := [3]books{{accounts: accountRows("a", accounts, func(int) float64 { return 0.25 })}}
	s := newRankedSession(t, readBooks(t, protocol5(), banks), 500_000)
	log, dealt := s.until("deal"), make([][]byte, 3)
	s.finish(s.readers(s.copyOf(log), func(round string, chunk party.Chunk) party.Chunk {
		if round == "deal" && chunk.To != 0 {
			dealt[chunk.To] = chunk.Data
		}
		return chunk
	})...)
	flips, err := threeWay.Open(dealt)
	if err != nil {
		t.Fatal(err)
	}
	clear(flips[:len(flips)-tieBits*ladder.Size(accounts)])
	readers := s.readers(log, func(round string, chunk party.Chunk) party.Chunk {
		if round == "deal" {
			return flipDealt(0, chunk, flips)
		}
		return chunk
	})
	for i, err := range runErrors(readers...) {
		name := readers[i].Machine.Name()
		isUnfit := errors.Is(err, ladder.ErrUnranked) && party.VerdictOf(err) == party.VerdictUnfit
		if !isUnfit || party.Culprit(err) != "" || !strings.HasPrefix(name, "rank.") {
			t.Errorf("reader %d ends in %s: %v", i, name, err)
		}
	}
}

// Bob forges products that reverse every outcome, so alice's lowest values are released. The shares
// are consistent, but she must reject the result, and only locally.
func TestReleasedValuesMustFitTheirRanks(t *testing.T) {
	long.NoRace(t)
	banks := [3]books{{accounts: accountRows("a", 40, func(i int) float64 { return float64(i+1) / 50 })}}
	s := newRankedSession(t, readBooks(t, protocol5(), banks), 500_000)
	done := s.finish(s.readers(s.log(t), nil, func(round string, chunk party.Chunk) party.Chunk {
		if !strings.HasPrefix(round, "rank.") || !strings.HasSuffix(round, ".5") { // keys have 28 bits
			return chunk
		}
		size := len(chunk.Data) / 4 // two products with two bit planes each; the last decides the outcome
		return flipDealt(1, chunk, append(make([]byte, size), bytes.Repeat([]byte{0xff}, size)...))
	})...)
	if party.VerdictOf(done[0].Err) != party.VerdictRefused || done[0].Scores != nil {
		t.Errorf("alice has %v, %v", done[0].Scores, done[0].Err)
	}
	if report := done[3].Report; done[2].Err != nil || report.Left != nil || report.Alerts[0].Released != 20 {
		t.Errorf("the auditor sees %+v, charlie %v", report, done[2].Err)
	}
}

// shiftMask returns an alteration with which bob, who masks alice's ciphertexts, adds shift to her
// first plaintext. alter applies to his other messages.
func (s *session6) shiftMask(log *partytest.Log, key *paillier.Key, shift *big.Int, alter alteration) alteration {
	var residue *big.Int
	advanceTo(s.t, "masked", s.readers(s.copyOf(log), nil, func(round string, chunk party.Chunk) party.Chunk {
		if round == "mask" && chunk.To == party.Everybody {
			residue = mustDecode(s.t, key.ResidueRing(), chunk.Data).Ints()[0]
		}
		return alter(round, chunk)
	})...)
	return func(round string, chunk party.Chunk) party.Chunk {
		if round == "mask" && chunk.To == 0 { // M·(1 + m·N) has the quotient ⌊M/N⌋ + m·(M mod N)
			quotients := mustDecode(s.t, key.ResidueRing(), chunk.Data).Ints()
			quotients[0].Add(quotients[0], new(big.Int).Mul(residue, shift))
			chunk.Data = key.ResidueRing().Vector(quotients).Append(nil)
		}
		return alter(round, chunk)
	}
}

// Bob marks his payee with a large score, and with a false mask lifts alice's first position to a
// value between that and all honest ones. The first position then ranks highest exactly if alice
// has reported the payee. This leaks even a private report.
func TestFalseMaskTestsAReport(t *testing.T) {
	long.Test(t)
	const valueFraction = 44 + 40 + 40
	const header = "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n"
	payment := paymentFromBob("a", "5000")
	for private, want := range map[string]bool{"0.1": false, "1": true} {
		others := strings.ReplaceAll(accountRows("b", 30, func(int) float64 { return 0.5 }), "\n", ",\n")
		ledgers := readBooks(t, neighbourhood(0), [3]books{1: {"x,1\n", payment, ""}})
		var err error
		ledgers[0], err = ledgertest.Read(neighbourhood(0), "alice", threeBanks(),
			ledger.File{Data: []byte("id,risk_score,private_score\na,0.1," + private + "\n" + others)},
			ledger.File{Data: []byte(header + payment)})
		if err != nil {
			t.Fatal(err)
		}
		s := newRankedSession(t, ledgers, 20_000)
		log, key := s.untilScores()
		mark := tamper("scores.0.1", 0, func([]byte) []byte {
			return key.Embed([]*big.Int{new(big.Int).Lsh(big.NewInt(1), 44+40)}).Append(nil)
		})
		cheat := s.shiftMask(log, key, new(big.Int).Lsh(big.NewInt(1), valueFraction-1), mark)
		var w rankingWatch
		s.finish(s.readers(log, w.of(0, nil), w.of(1, cheat), w.of(2, nil))...)
		if rankings, _ := w.replay(s); (rankings[0].Chosen[0] == 0) != want {
			t.Errorf("private score %s: position %v ranks highest", private, rankings[0].Chosen)
		}
	}
}

// Bob plants a pivot in his first slot, and packs each score from alice into ten later slots,
// shifting it one bit further each time. One step then reveals, bit by bit, several times as many
// scores as his budget allows.
func TestChosenPivotLeaksScoresBeyondBudget(t *testing.T) {
	long.Test(t)
	const count, bits, planted, slotBits = 20, 10, 50, 24 + 2*28 + 2
	var banks [3]books
	var want []int // alice's scores, in units of 2^-bits
	for i := range count {
		want = append(want, (i*389+17)%1000)
		banks[0].transactions += paymentToBob(fmt.Sprintf("a%03d", i), 1, "")
	}
	banks[0].accounts = accountRows("a", count, func(i int) float64 { return math.Ldexp(float64(want[i]), -bits) })
	banks[1] = books{"x,0\n" + accountRows("z", planted+count*bits-1, func(int) float64 { return 0 }),
		banks[0].transactions, ""}
	s, log, key, per := packingSession(t, schema.ManifestVersion5, banks)
	plants := slices.Repeat([]*big.Int{new(big.Int)}, planted) // the pivot is the largest of these
	plants[0] = new(big.Int).Lsh(big.NewInt(1<<16-1), slotBits-17)
	var packed *modular.Vector
	fromAlice := tamper("scores.0.0", 1, func(data []byte) []byte { // captures bob's input without changing it
		slots := key.Embed(plants).Ints()
		for bit := range uint(bits) {
			shift := new(big.Int).Lsh(big.NewInt(1), slotBits-24+bit)
			slots = append(slots, mustDecode(t, key.Ring(), data).Exp(shift).Ints()...)
		}
		packed = key.Ring().Vector(slots).Horner(per, slotBits)
		return data
	})
	fromBob := func(round string, chunk party.Chunk) party.Chunk {
		if round == "final" && chunk.To == 1 {
			chunk.Data = packed.Append(nil)
		} else if round == "final" {
			chunk.Data = key.Residues(packed).Append(nil)
		}
		return chunk
	}
	var w rankingWatch
	done := s.finish(s.readers(log, w.of(0, fromAlice), w.of(1, fromBob), w.of(2, nil))...)
	_, above := w.replay(s)
	read := make([]int, count)
	for _, position := range above[1][1] {
		slot := int(position) - planted
		read[slot%count] |= 1 << (bits - 1 - slot/count)
	}
	slices.Sort(read)
	slices.Sort(want)
	if seen := done[3].Report.Alerts[1]; !slices.Equal(read, want) || seen.Released != 5 {
		t.Errorf("bob reads %v of %v, and the auditor counts %+v", read, want, seen)
	}
}

// Two of five banks corrupt the same message of a ranking. No honest bank is blamed, and none
// releases a mask.
func TestTwoLiarsInARanking(t *testing.T) {
	long.Test(t)
	s := newSeededSession(t, schema.ManifestVersion5, randomLedgers(t, 5, 8, false), nil)
	before := s.until("rank.1.1")
	for _, lie := range []struct {
		round         string
		to            int
		first, second func([]byte) []byte
	}{
		{"rank.1.1", 0, flipped, filled(0xff)},
		{"rank.1.5", 0, twice, twice},
		{"rank.1.6", party.Everybody, flipped, flipped},
	} {
		readers := s.readers(s.copyOf(before), nil,
			tamper(lie.round, lie.to, lie.first), tamper(lie.round, lie.to, lie.second))
		errs := runErrors(readers...)
		for _, i := range []int{0, 3, 4, 5} {
			name := readers[i].Machine.Name()
			blamesHonest := !slices.Contains([]string{"", "bank01", "bank02"}, party.Culprit(errs[i]))
			if errs[0] == nil || !strings.HasPrefix(name, "rank.1.") || blamesHonest {
				t.Errorf("%s: reader %d ends in %s: %v", lie.round, i, name, errs[i])
			}
		}
	}
}
