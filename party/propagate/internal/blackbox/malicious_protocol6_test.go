package blackbox_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// tamper returns an alteration that applies change to a copy of each chunk for the given round and
// recipient.
func tamper(round string, to int, change func([]byte) []byte) alteration {
	return func(name string, chunk party.Chunk) party.Chunk {
		if name == round && chunk.To == to {
			chunk.Data = change(slices.Clone(chunk.Data))
		}
		return chunk
	}
}

func filled(b byte) func([]byte) []byte {
	return func(data []byte) []byte { return bytes.Repeat([]byte{b}, len(data)) }
}

func twice(data []byte) []byte { return append(data, data...) }

func flipped(data []byte) []byte {
	for i := range data {
		data[i] ^= byte(37*i + 1)
	}
	return data
}

func TestLiesInProtocol6(t *testing.T) {
	long.Test(t)
	testLies(t, schema.ManifestVersion3)
}

func TestLiesInProtocol8(t *testing.T) {
	long.Test(t)
	testLies(t, schema.ManifestVersion5)
}

// testLies has the second bank corrupt each kind of message introduced in protocol 6. The listed
// reader must reach the expected verdict, and no honest reader may blame an honest bank.
func testLies(t *testing.T, version uint8) {
	const all, malicious = party.Everybody, "bank01"
	s := newSeededSession(t, version, randomLedgers(t, 3, 8, false), nil)
	empty, beforeMask := s.log(t), s.until("mask")
	opening := "flags.1"
	if schema.VersionFeatures(version).Ranks {
		opening = "rank.1.6"
	}
	for _, test := range []struct {
		log     *partytest.Log
		round   string
		to      int
		change  func([]byte) []byte
		verdict party.Verdict
		reader  int // index of the reader expected to reach verdict; 3 is the auditor
	}{
		{empty, "seal-keys", all, filled(0xff), party.VerdictBlame, 3},
		{empty, "seal-keys", all, twice, party.VerdictBlame, 3},
		{empty, "seal-secrets", 0, twice, party.VerdictBlame, 0},
		{empty, "seal-secrets", 0, flipped, party.VerdictBlame, 0}, // the sender's tags then fail to decrypt
		{empty, "match", 0, twice, party.VerdictBlame, 0},
		{beforeMask, "mask", all, filled(0), party.VerdictBlame, 3},
		{beforeMask, "mask", all, filled(0xff), party.VerdictBlame, 3},
		{beforeMask, "mask", 0, filled(0xff), party.VerdictBlame, 0},
		{beforeMask, "mask", 0, twice, party.VerdictBlame, 0},
		{beforeMask, "open", all, filled(1), party.VerdictBlame, 3},
		{beforeMask, "deal", 0, twice, party.VerdictBlame, 0},
		{beforeMask, "deal", 0, flipped, party.VerdictUnfit, 3},
		{beforeMask, "add.0", 2, twice, party.VerdictBlame, 2},
		{beforeMask, "add.25", 0, flipped, party.VerdictUnfit, 3},
		{beforeMask, opening, all, flipped, party.VerdictUnfit, 3},
		{beforeMask, opening, all, twice, party.VerdictBlame, 3},
		{beforeMask, "release", all, flipped, party.VerdictUnfit, 0},
		{beforeMask, "release", all, twice, party.VerdictDone, 0}, // the others finish without the sender
	} {
		readers := s.readers(s.copyOf(test.log), nil, tamper(test.round, test.to, test.change))
		errs := runErrors(readers...)
		errs[1] = nil
		err := errs[test.reader]
		stalled := err == nil && !readers[0].Machine.Done()
		if party.VerdictOf(err) != test.verdict || stalled {
			t.Errorf("%s to %d: %s: %v", test.round, test.to, readers[test.reader].Machine.Name(), err)
		}
		for _, err := range slices.Concat(errs, readers[3].Machine.LeaveReasons()) {
			if culprit := party.Culprit(err); culprit != "" && culprit != malicious {
				t.Errorf("%s to %d: %v", test.round, test.to, err)
			}
		}
	}
}

// The malicious second bank makes the third abort after the last multiplication round. The first
// must stop too. Otherwise the attacker's flag shares would go unchecked, and it could have every
// bit of every slot revealed.
func TestNoFlagsWithoutAnHonestBank(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, testNoFlagsWithoutAnHonestBank)
}

func testNoFlagsWithoutAnHonestBank(t *testing.T, version uint8) {
	s := newSeededSession(t, version, randomLedgers(t, 3, 8, false), nil)
	log := s.until("add.27")
	readers := s.readers(log, nil, tamper("add.27", 2, twice))
	advanceTo(t, "add.27", readers...)
	runErrors(readers[0], readers[2])
	sendHead(t, log, readers[1], readers[1].Machine.Number())
	abort, _ := readers[2].Machine.AbortFor(runErrors(readers[2])[0])
	if err := log.Append(abort); err != nil {
		t.Fatal(err)
	}
	errs := runErrors(readers[0], readers[1])
	if party.Culprit(errs[0]) != "bank01" || readers[0].Machine.Name() != searchRound(version, 1) {
		t.Errorf("the first bank has come to %s: %v", readers[0].Machine.Name(), errs[0])
	}
}

// An attacker who breaks X25519 obtains a party's protocol 5 keys. From protocol 6 on, these
// must decrypt only the parts that carry ML-KEM ciphertexts.
func TestSealsAreHybrid(t *testing.T) {
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		s := newSession6(t, randomLedgers(t, 3, 8, false), func(m *schema.PropagateManifest) { m.Version = version })
		log := s.until("accept")
		session := party.Session{Proto: schema.Propagate, ID: "run", Roster: s.roster}
		classical, err := party.NewSessionKeys(s.ids[0], session, s.configs[0].Input())
		if err != nil {
			t.Fatal(err)
		}
		var opened []string
		sealed := 0
		for _, subject := range log.Order {
			event, err := log.Event(subject)
			if err != nil || event.Slot.To != "bank00" {
				continue
			}
			head := event.Slot
			head.To, head.Part = schema.All, schema.HeadPart
			signed, err := log.Event(head.Subject())
			if err != nil {
				t.Fatal(err)
			}
			sealed++
			if _, err := classical.Open(event.Sender, event.Slot, signed.Head.Transcript, event.Raw); err == nil {
				opened = append(opened, fmt.Sprint(event.Slot.Round, event.Slot.From))
			}
		}
		// Round 2 carries the ML-KEM ciphertexts.
		if want := []string{"2bank01", "2bank02"}; sealed != 6 || !slices.Equal(opened, want) {
			t.Errorf("of %d sealed parts they open %v", sealed, opened)
		}
	})
}

// untilScores runs the session up to the first scores round, and returns the log and the generated
// key.
func (s *session6) untilScores() (*partytest.Log, *paillier.Key) {
	log := s.until("scores.0.0")
	return log, s.finish(s.readers(s.copyOf(log))...)[0].Key.Key
}

func mustDecode(t *testing.T, ring *modular.Ring, data []byte) *modular.Vector {
	v, err := ring.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// Protocol 6 must randomize the Jacobi symbols of ciphertexts. In protocol 5 they are 1 by default,
// so an attacker can trace a ciphertext marked with -1.
func TestJacobiSymbolsAreRandom(t *testing.T) {
	long.Test(t)
	s := newSession6(t, randomLedgers(t, 3, 120, false), func(m *schema.PropagateManifest) { m.KeyBits = 256 })
	log, key := s.untilScores()
	symbols := make(map[string]map[int]int)
	s.finish(s.readers(log, func(round string, chunk party.Chunk) party.Chunk {
		ring := key.Ring()
		if chunk.To == party.Everybody {
			ring = key.ResidueRing()
		}
		if chunk.To != 0 && (round[0] == 's' || round == "final" || (round == "mask" && chunk.To == party.Everybody)) {
			if symbols[round] == nil {
				symbols[round] = make(map[int]int)
			}
			for _, x := range mustDecode(t, ring, chunk.Data).Ints() {
				symbols[round][big.Jacobi(x, key.N)]++
			}
		}
		return chunk
	})...)
	for _, round := range []string{"scores.0.0", "scores.0.1", "final", "mask"} {
		// With 60 or more samples, the probability of failing by chance is below 2^-58.
		if count := symbols[round]; count[1] == 0 || count[-1] == 0 {
			t.Errorf("%s: %v", round, count)
		}
	}
}

// Bob sends a value that puts alice's result out of range. She must vote as usual, without
// revealing the error to the others.
func TestRangeErrorStaysLocal(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, testRangeErrorStaysLocal)
}

func testRangeErrorStaysLocal(t *testing.T, version uint8) {
	banks := [3]books{{"a,0.7\n", paymentFromBob("a", "5"), ""}, {"x,0\n", paymentFromBob("a", "5"), ""}}
	for _, share := range []uint32{0, 100_000} {
		s := newSeededSession(t, version, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) {
			m.AlertShare = share
		})
		log, key := s.untilScores()
		seven := key.Embed([]*big.Int{big.NewInt(7 << 24)}).Append(nil)
		done := s.finish(s.readers(log, nil, tamper("scores.0.0", 0, func([]byte) []byte { return seven }))...)
		if _, refused := errors.AsType[*party.Refusal](done[0].Err); !refused || done[0].Scores != nil {
			t.Errorf("share %d: alice has %v, %v", share, done[0].Scores, done[0].Err)
		}
		if report := done[3].Report; done[1].Err != nil || report.Left != nil || report.Excluded != nil {
			t.Errorf("share %d: the auditor sees %+v, bob %v", share, report, done[1].Err)
		}
	}
}

// packingSession returns a session with an alert_share of 2 %, its log up to the first scores
// round, its key, and the number of slots per ciphertext.
func packingSession(t *testing.T, version uint8, banks [3]books) (*session6, *partytest.Log, *paillier.Key, int) {
	t.Helper()
	s := newSession6(t, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) {
		m.Version = version
		m.AlertShare = 20_000
	})
	log, key := s.untilScores()
	per, err := propagate.PerCiphertext(s.configs[0].Manifest, 512)
	if err != nil {
		t.Fatal(err)
	}
	return s, log, key, per
}

// This test repeats the attack of TestOneOpeningRevealsManyScores against protocol 6. Bob announces
// one account per score received from alice, and packs her scores instead of his own.
func TestRepackedScoresLeakWithinBudget(t *testing.T) {
	long.Test(t)
	const count, budget, slotBits = 100, 2, 24 + 2*28 + 2
	var banks [3]books
	for i := range count {
		banks[0].accounts += fmt.Sprintf("a%03d,%v\n", i, float64(i)/count)
		banks[0].transactions += paymentToBob(fmt.Sprintf("a%03d", i), 1, "")
		banks[1].accounts += fmt.Sprintf("z%03d,0\n", i)
	}
	banks[1] = books{banks[1].accounts[len("z000,0\n"):] + "x,0\n", banks[0].transactions, ""}
	s, log, key, per := packingSession(t, schema.ManifestVersion3, banks)
	var packed *modular.Vector
	fromAlice := tamper("scores.0.0", 1, func(data []byte) []byte { // captures bob's input without changing it
		packed = mustDecode(t, key.Ring(), data).Exp(big.NewInt(1<<56)).Horner(per, slotBits)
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
	done := s.finish(s.readers(log, fromAlice, fromBob)...)

	// Bob learns only the highest scores, up to his alert budget.
	var read []int
	for _, score := range done[1].Scores {
		if !score.Local {
			read = append(read, int(math.Round(count*score.Final)))
		}
	}
	slices.Sort(read)
	if !slices.Equal(read, []int{98, 99}) {
		t.Errorf("bob reads %v", read)
	}
	// The auditor sees how many scores were released, and that twelve are at least 0.875.
	want := propagate.AlertCount{Bank: "bob", Accounts: count, Budget: budget, Released: budget, Crowded: 12}
	if done[3].Report.Alerts[1] != want {
		t.Errorf("the auditor counts %+v", done[3].Report.Alerts[1])
	}
}

// Bob packs each score from alice into ten slots, shifting it one bit further each time. The first
// round of flags then reveals, bit by bit, five times as many scores as his budget allows.
func TestFlagsLeakScoresBeyondBudget(t *testing.T) {
	long.Test(t)
	const count, bits, slotBits = 20, 10, 24 + 2*28 + 2
	var banks [3]books
	var want []int // alice's scores, in units of 2^-bits
	for i := range count {
		want = append(want, (i*389+17)%1000)
		banks[0].accounts += fmt.Sprintf("a%03d,%v\n", i, math.Ldexp(float64(want[i]), -bits))
		banks[0].transactions += paymentToBob(fmt.Sprintf("a%03d", i), 1, "")
	}
	banks[1] = books{"x,0\n", banks[0].transactions, ""}
	for i := range count*bits - 1 {
		banks[1].accounts += fmt.Sprintf("z%03d,0\n", i)
	}
	s, log, key, per := packingSession(t, schema.ManifestVersion4, banks)
	var packed *modular.Vector
	shares := make([][]byte, 3)
	fromAlice := func(round string, chunk party.Chunk) party.Chunk { // captures bob's input without changing it
		if round == "flags.1" {
			shares[0] = chunk.Data
		}
		if round == "scores.0.0" && chunk.To == 1 {
			var slots []*big.Int
			for bit := range uint(bits) {
				shift := new(big.Int).Lsh(big.NewInt(1), slotBits-24+bit)
				slots = append(slots, mustDecode(t, key.Ring(), chunk.Data).Exp(shift).Ints()...)
			}
			packed = key.Ring().Vector(slots).Horner(per, slotBits)
		}
		return chunk
	}
	fromBob := func(round string, chunk party.Chunk) party.Chunk {
		switch {
		case round == "flags.1":
			shares[1] = chunk.Data
		case round == "final" && chunk.To == 1:
			chunk.Data = packed.Append(nil)
		case round == "final":
			chunk.Data = key.Residues(packed).Append(nil)
		}
		return chunk
	}
	done := s.finish(s.readers(log, fromAlice, fromBob)...)
	flags, err := ladder.Sharing{Parties: 3, Threshold: 1}.Open(shares)
	if err != nil {
		t.Fatal(err)
	}
	read := make([]int, count)
	for slot := range count * bits {
		read[slot%count] = read[slot%count]<<1 | int(ladder.Bit(flags[ladder.Size(count):], slot))
	}
	slices.Sort(read)
	slices.Sort(want)
	if seen := done[3].Report.Alerts[1]; !slices.Equal(read, want) || seen.Released != 4 || seen.Crowded != 93 {
		t.Errorf("bob reads %v of %v, and the auditor counts %+v", read, want, seen)
	}
}

// Bob, who masks alice's ciphertexts, adds 0.5 to the first slot of each mask. Alice gets false
// alerts with wrong scores, and the attack goes undetected.
func TestFalseMaskSpoilsAlerts(t *testing.T) {
	long.Test(t)
	banks := [3]books{{accounts: "risky,0.4\n"}}
	for i := range 19 {
		banks[0].accounts += fmt.Sprintf("a%02d,0\n", i)
	}
	s := newSeededSession(t, schema.ManifestVersion5, readBooks(t, protocol5(), banks), nil)
	log, key := s.untilScores()
	var residues *modular.Vector
	record := tamper("mask", party.Everybody, func(data []byte) []byte {
		residues = mustDecode(t, key.ResidueRing(), data)
		return data
	})
	s.finish(s.readers(s.copyOf(log), nil, record)...)
	shift := tamper("mask", 0, func(data []byte) []byte { // M·(1 + m·N) has the quotient ⌊M/N⌋ + m·(M mod N)
		quotients := mustDecode(t, key.ResidueRing(), data).Ints()
		for i, residue := range residues.Ints() {
			quotients[i].Add(quotients[i], residue.Lsh(residue, 24+2*28-1))
		}
		return key.ResidueRing().Vector(quotients).Append(nil)
	})
	done := s.finish(s.readers(log, nil, shift)...)[0]
	harmless := slices.ContainsFunc(done.Scores, func(s ledger.Score) bool { return s.Initial == 0 && s.Final > 0.49 })
	if done.Err != nil || !harmless {
		t.Errorf("alice has %+v, %v", done.Scores, done.Err)
	}
}

// Bob sends forged product shares that flag two of alice's values as at least 0.875. The shares are
// consistent, but the released values are lower, so alice must reject the result.
func TestReleasedValuesMustFitTheirFlags(t *testing.T) {
	long.NoRace(t)
	banks := [3]books{{accounts: "risky,0.8\n"}}
	for i := range 19 {
		banks[0].accounts += fmt.Sprintf("a%02d,0.001\n", i)
	}
	s := newSession6(t, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) { m.KeyBits = 256 })
	done := s.finish(s.readers(s.log(t), nil, func(round string, chunk party.Chunk) party.Chunk {
		if round != "add.25" || chunk.To == 1 {
			return chunk
		}
		chunk.Data = slices.Clone(chunk.Data)
		product := len(chunk.Data) / 8 // four products with two bit planes each; the last product is the flag
		chunk.Data[7*product] ^= 0b11
		if chunk.To == 2 {
			chunk.Data[3*product] ^= 0b11
		}
		return chunk
	})...)
	if party.VerdictOf(done[0].Err) != party.VerdictRefused || done[0].Scores != nil {
		t.Errorf("alice has %v, %v", done[0].Scores, done[0].Err)
	}
	if report := done[3].Report; done[2].Err != nil || report.Left != nil || report.Alerts[0].Released != 2 {
		t.Errorf("the auditor sees %+v, charlie %v", report, done[2].Err)
	}
}

// Bob sends the largest valid value to his payee at alice's bank. Her alert search then visibly
// stops at a threshold far above all honest values, unless she has reported the payee. This leaks
// even a private report.
func TestMarkedScoreShowsAReport(t *testing.T) {
	long.Test(t)
	for private, want := range map[string]bool{"0.1": true, "1": false} {
		rows := "id_source,bank_source,id_destination,bank_destination,amount,period,kind\n" + paymentFromBob("a", "5000")
		ledgers := readBooks(t, neighbourhood(0), [3]books{1: {"x,1\n", paymentFromBob("a", "5000"), ""}})
		var err error
		ledgers[0], err = ledgertest.Read(neighbourhood(0), "alice", threeBanks(),
			ledger.File{Data: []byte("id,risk_score,private_score\nb,0.5,\na,0.1," + private + "\n")},
			ledger.File{Data: []byte(rows)})
		if err != nil {
			t.Fatal(err)
		}
		s := newSeededSession(t, schema.ManifestVersion4, ledgers, nil)
		log, key := s.untilScores()
		mark := tamper("scores.0.1", 0, func([]byte) []byte {
			return key.Embed([]*big.Int{new(big.Int).Lsh(big.NewInt(1), 44+40)}).Append(nil)
		})
		candidates := make(map[string]int) // message size per round, which publicly reflects the number of candidates
		s.finish(s.readers(log, nil, mark, func(round string, chunk party.Chunk) party.Chunk {
			candidates[round] = len(chunk.Data)
			return chunk
		})...)
		if ended := candidates["flags.22"] < candidates["flags.1"]; ended != want { // flags.22 tests the threshold 1
			t.Errorf("private score %s: alice's descent has ended above 1: %t", private, ended)
		}
	}
}

// Half of alice's accounts are risky. The public flags must reveal their number but not their
// original positions.
func TestPositionsAreShuffled(t *testing.T) {
	long.NoRace(t)
	var banks [3]books
	for i := range 64 {
		banks[0].accounts += fmt.Sprintf("a%02d,%v\n", i, 0.9*float64(i/32))
	}
	s := newSession6(t, readBooks(t, protocol5(), banks), func(m *schema.PropagateManifest) { m.KeyBits = 256 })
	shares := make([][]byte, 3)
	record := func(member int) alteration {
		return tamper("flags.3", party.Everybody, func(data []byte) []byte { // flags.3 tests the threshold 0.875
			shares[member] = data
			return data
		})
	}
	s.finish(s.readers(s.log(t), record(0), record(1), record(2))...)
	flags, err := ladder.Sharing{Parties: 3, Threshold: 1}.Open(shares)
	if err != nil {
		t.Fatal(err)
	}
	if list := binary.LittleEndian.Uint64(flags); bits.OnesCount64(list) != 32 || list == math.MaxUint32<<32 {
		t.Errorf("the flags are %064b", list)
	}
}
