package blackbox_test

import (
	"bytes"
	"errors"
	"math/big"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// capture runs a session and returns the machines and the chunks they sent, both indexed by member.
func (c *consortium) capture(t *testing.T, configs []propagate.Config, alter map[int]alteration) ([]*party.Machine, [][]captured) {
	t.Helper()
	sent := make([][]captured, len(configs))
	var machines []*party.Machine
	for i, config := range configs {
		machines = append(machines, c.altered(t, i, config, func(round string, chunk party.Chunk) party.Chunk {
			if change := alter[i]; change != nil {
				chunk = change(round, chunk)
			}
			sent[i] = append(sent[i], captured{round, chunk.To, bytes.Clone(chunk.Data)})
			return chunk
		}))
	}
	if err := partytest.Run(c.log(t), machines...); err != nil {
		t.Fatal(err)
	}
	return machines, sent
}

type captured struct {
	round string
	to    int
	data  []byte
}

// TestNobodyElseGetsFinalCiphertexts checks that a bank never sends the ciphertext c of its packed
// final scores to another bank. The N-th roots revealed by threshold decryption are useless without
// c.
func TestNobodyElseGetsFinalCiphertexts(t *testing.T) {
	forVersionAnd4(t, schema.ManifestVersion1, testNobodyElseGetsFinalCiphertexts)
}

func testNobodyElseGetsFinalCiphertexts(t *testing.T, version uint8) {
	names := []string{"alice", "bob", "charlie"}
	c := consortiumFor(t, version, names, 256)
	configs := c.configs(largeCircleWith(t, rulesOf(version), names), 2, 0.5, 0.25)
	_, sent := c.capture(t, configs, nil)
	key, _ := c.keyOf(t, configs, 0)
	finals := make(map[string]bool) // set of final ciphertexts, reduced modulo N
	for member, list := range sent {
		for _, one := range list {
			if one.round == "final" && one.to == member {
				v, err := key.Ring().Decode(one.data)
				if err != nil {
					t.Fatal(err)
				}
				for _, residue := range key.Residues(v).Ints() {
					finals[residue.String()] = true
				}
			}
		}
	}
	if len(finals) < 18 {
		t.Fatalf("%d packed ciphertexts", len(finals))
	}
	for member, list := range sent {
		for _, one := range list {
			if one.to == member || len(one.data)%key.Ring().Width() != 0 {
				continue
			}
			v, err := key.Ring().Decode(one.data)
			if err != nil {
				continue // these are not ciphertexts
			}
			for _, residue := range key.Residues(v).Ints() {
				if finals[residue.String()] && one.round != "final" {
					t.Errorf("%s sends a final ciphertext to %d in %s", names[member], one.to, one.round)
				}
			}
		}
	}
}

// TestCopiedResiduesDoNotDecrypt has bob try to decrypt alice's scores by publishing her final
// residue, multiplied by a random N-th power, as his own. He obtains its N-th root, but decryption
// fails: he does not have her ciphertext, and his own does not match the root.
func TestCopiedResiduesDoNotDecrypt(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(circle(t, names), 1, 0.5)
	ring := configs[0].Key.ResidueRing()
	var alices *modular.Vector
	log := c.log(t)
	alter := map[int]alteration{
		0: func(round string, chunk party.Chunk) party.Chunk {
			if round == "final" && chunk.To == party.Everybody {
				alices, _ = ring.Decode(chunk.Data)
			}
			return chunk
		},
		1: func(round string, chunk party.Chunk) party.Chunk {
			if round == "final" && chunk.To == party.Everybody {
				factor := ring.Vector([]*big.Int{sample.Unit(sample.Hash("factor"), c.keys[0].Key.N)})
				chunk.Data = alices.Mul(factor.Exp(c.keys[0].Key.N)).Append(nil)
			}
			return chunk
		},
	}
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.altered(t, i, config, alter[i])))
	}
	errs := runErrors(readers...)
	if !errors.Is(errs[1], paillier.ErrPartials) {
		t.Errorf("bob ends with %v, %+v", errs[1], readers[1].Machine.Round())
	}
}
