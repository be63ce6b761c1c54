package blackbox_test

import (
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// circle returns ledgers for a ring of banks, each with one account that pays the next bank's
// account.
func circle(t *testing.T, names []string) []*ledger.Ledger {
	t.Helper()
	banks := map[string]bank{}
	for i, name := range names {
		next := names[(i+1)%len(names)]
		line := "x," + name + ",x," + next + ",1,0\n"
		own, other := banks[name], banks[next]
		own.accounts, own.transactions, other.transactions = "x,0.5\n", own.transactions+line, other.transactions+line
		banks[name], banks[next] = own, other
	}
	return read(t, banks, names)
}

// cheating returns member's machine. If cheats is true, the machine multiplies its first partial
// decryption by two.
func (c *consortium) cheating(t *testing.T, member int, config propagate.Config, key *paillier.Key,
	cheats bool) *party.Machine {
	t.Helper()
	if !cheats {
		return c.machine(t, member, config)
	}
	return c.altered(t, member, config, doubled(key, "open", 0))
}

// doubled returns an alteration that multiplies the partial decryption at index by two in the
// broadcast for targetRound.
func doubled(key *paillier.Key, targetRound string, index int) alteration {
	width, done := key.ResidueRing().Width(), false
	return func(round string, chunk party.Chunk) party.Chunk {
		if round == targetRound && chunk.To == party.Everybody && !done {
			done = true // leave the proof, which follows in a separate chunk, unchanged
			data := slices.Clone(chunk.Data)
			value := new(big.Int).SetBytes(data[index*width : (index+1)*width])
			value.Mod(value.Lsh(value, 1), key.N).FillBytes(data[index*width : (index+1)*width])
			chunk.Data = data
		}
		return chunk
	}
}

// TestWrongPartialDecryption checks that up to t colluding members cannot change or block anyone's
// scores by sending wrong partial decryptions. Every honest member and the auditor must identify
// them and continue without them.
func TestWrongPartialDecryption(t *testing.T) {
	long.Gate(t)
	forVersionAnd4(t, schema.ManifestVersion1, testWrongPartialDecryption)
}

func testWrongPartialDecryption(t *testing.T, version uint8) {
	all := []string{"alice", "bob", "charlie", "dave", "erin"}
	results := make(map[int][]*propagate.Done) // results of honest sessions, keyed by number of members
	for _, x := range []struct {
		members int
		cheats  []int
	}{{3, []int{0}}, {3, []int{1}}, {3, []int{2}}, {4, []int{3}}, {5, []int{4}}, {5, []int{1, 3}}, {5, []int{0, 1}}} {
		if long.Sampled() && x.members > 3 {
			continue
		}
		names := all[:x.members]
		c := consortiumFor(t, version, names, 256)
		configs := c.configs(largeCircleWith(t, rulesOf(version), names), 1, 0.5)
		if results[x.members] == nil {
			done, err := c.run(t, c.log(t), configs)
			if err != nil {
				t.Fatal(err)
			}
			results[x.members] = done
		}
		undisturbed, log := results[x.members], c.log(t)
		key := configs[0].Key
		if own := undisturbed[0].Key; own != nil { // the session is seeded, so it generates this key again
			key = own.Key
		}
		var readers []*partytest.Reader
		var culprits []string
		for i, config := range configs {
			cheats := slices.Contains(x.cheats, i)
			readers = append(readers, partytest.NewReader(log, c.cheating(t, i, config, key, cheats)))
			if cheats {
				culprits = append(culprits, names[i])
			}
		}
		readers = append(readers, partytest.NewReader(log, c.machine(t, -1, configs[0])))
		errs := runErrors(readers...)
		for i, r := range readers {
			if slices.Contains(x.cheats, i) {
				continue
			}
			done, ok := r.Machine.Round().(*propagate.Done)
			if !ok || !slices.Equal(done.Scores, undisturbed[i].Scores) {
				t.Errorf("%v of %d cheat: member %d ends with %v in round %s", culprits, x.members, i, errs[i], r.Machine.Name())
				continue
			}
			var blamed []string
			for _, reason := range done.Report.Left {
				blamed = append(blamed, party.Culprit(reason))
			}
			if slices.Sort(blamed); !slices.Equal(blamed, culprits) || !slices.Equal(done.Report.Excluded, culprits) {
				t.Errorf("%v of %d cheat: member %d blames %v, and goes on without %v", culprits, x.members, i, blamed, done.Report.Excluded)
			}
		}
	}
}

// TestWrongFolder checks that a party refuses to start with another party's data.
func TestWrongFolder(t *testing.T) {
	c := newConsortium(t, []string{"alice", "bob", "charlie"}, 512)
	ledgers := smallNetwork(t)
	config := c.configs([]*ledger.Ledger{ledgers[2]}, 1, 0.5)[0]
	if _, err := propagate.Start(config); err == nil || !strings.Contains(err.Error(), "the key share does not belong to charlie") {
		t.Errorf("alice's share: %v", err)
	}
	config.Share = c.keys[2].Share
	m := c.machine(t, 0, config)
	if err := partytest.Run(c.log(t), m); !errors.Is(err, party.ErrInput) ||
		!strings.Contains(err.Error(), "the data belongs to charlie") {
		t.Errorf("%v", err)
	}
}

// TestTooMuchData checks that Start rejects a ledger that exceeds the manifest's limits.
func TestTooMuchData(t *testing.T) {
	c := newConsortium(t, []string{"alice", "bob", "charlie"}, 512)
	for want, change := range map[string]func(*propagate.Config){
		"has 2 accounts, but max_accounts allows 1": func(c *propagate.Config) { c.Manifest.MaxAccounts = 1 },
		"more than 1 edges with charlie":            func(c *propagate.Config) { c.Manifest.MaxEdges = 1 },
	} {
		config := c.configs(smallNetwork(t)[1:], 1, 0.5)[0]
		change(&config)
		if _, err := propagate.Start(config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
