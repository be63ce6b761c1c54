// Package blackbox_test holds the tests of package keygen that replay and audit their logs.
// They import replaytest, which depends on keygen. In that package's own folder, go test would
// recompile the audit packages against its internal test files.
package blackbox_test

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/paillier/pailliertest"
	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// consortium is a roster with its identities, and a manifest that tests may change.
type consortium struct {
	roster   *schema.Roster
	ids      []*party.Identity
	manifest schema.KeygenManifest
}

func newConsortium(t testing.TB, n, threshold, bits int) *consortium {
	t.Helper()
	names := []string{"alice", "bob", "charlie", "dave", "erin", "frank", "grace"}[:n]
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		t.Fatal(err)
	}
	return &consortium{roster, ids, schema.KeygenManifest{
		Version: schema.ManifestVersion1, Session: "test", Roster: roster.Digest(), KeyBits: uint32(bits),
		Threshold: uint32(threshold), Kappa: 80, Batch: 64, TrialTo: 4096,
	}}
}

// machine returns the machine of a member, or that of an auditor if id is nil.
func (c *consortium) machine(t testing.TB, id *party.Identity, manifest schema.KeygenManifest) *party.Machine {
	t.Helper()
	return c.altered(t, id, manifest, nil)
}

// alteration changes what a member sends in a round.
type alteration func(round string, chunk party.Chunk) party.Chunk

// altered returns the machine of a member whose messages are altered, unless alter is nil.
func (c *consortium) altered(t testing.TB, id *party.Identity, manifest schema.KeygenManifest,
	alter alteration) *party.Machine {
	t.Helper()
	first, err := keygen.Start(manifest, c.roster)
	if err != nil {
		t.Fatal(err)
	}
	if alter != nil {
		first = partytest.Cheat(first, alter)
	}
	session := party.Session{Proto: schema.Keygen, ID: manifest.Session, Roster: c.roster}
	m, err := party.NewMachine(session, id, schema.Digest("test", schema.Encode(manifest)), first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// run generates a key and returns each member's result, followed by an auditor's.
func (c *consortium) run(t testing.TB) []*keygen.Done {
	t.Helper()
	var machines []*party.Machine
	for _, id := range append(c.ids, nil) {
		machines = append(machines, c.machine(t, id, c.manifest))
	}
	if err := partytest.Run(replaytest.NewLog(t, c.roster), machines...); err != nil {
		t.Fatal(err)
	}
	var done []*keygen.Done
	for _, m := range machines {
		done = append(done, m.Round().(*keygen.Done))
	}
	return done
}

// TestKeygen generates keys for each consortium size that takes a different protocol path. Degree
// reduction handles no pairs of units for t = 1, one for t = 2 and two for t = 3; with n = 4, one
// party does not multiply. All parties and the auditor must get the same key, and any t+1 parties
// must be able to decrypt.
func TestKeygen(t *testing.T) {
	for _, c := range []struct{ n, t int }{{3, 1}, {4, 1}, {5, 1}, {5, 2}, {7, 3}} {
		if long.Sampled() && c.n > 4 {
			continue
		}
		t.Run(fmt.Sprintf("%d of %d", c.t+1, c.n), func(t *testing.T) {
			done := newConsortium(t, c.n, c.t, 256).run(t)
			first := done[0]
			if first.Key.N.BitLen() != 256 || first.Stats.Candidates != 64*first.Stats.Attempts || first.Stats.Tested == 0 {
				t.Errorf("N has %d bits, stats are %+v", first.Key.N.BitLen(), first.Stats)
			}
			for i, d := range done {
				if d.ID != first.ID || d.Stats != first.Stats {
					t.Errorf("party %d has a different key, or different stats", i)
				}
			}
			if done[c.n].Share != nil {
				t.Error("the auditor has a share")
			}
			decryptWithAll(t, done[:c.n], c.t)
		})
	}
}

func decryptWithAll(t *testing.T, done []*keygen.Done, threshold int) {
	t.Helper()
	key := done[0].Key
	highest := new(big.Int).Sub(key.N, big.NewInt(1))
	plaintexts := []*big.Int{new(big.Int), big.NewInt(1), big.NewInt(123456789), highest}
	ciphertexts := key.Rerandomize(zeros{}, key.Embed(plaintexts))
	var partials []*modular.Vector
	for _, d := range done {
		partials = append(partials, d.Key.PartialDecrypt(d.Share, key.Residues(ciphertexts)))
	}
	for subset := range pailliertest.Subsets(len(done), threshold+1) {
		var chosen []*modular.Vector
		for _, number := range subset {
			chosen = append(chosen, partials[number-1])
		}
		opened, err := key.Decrypt(ciphertexts, subset, chosen)
		if err != nil {
			t.Errorf("parties %v: %v", subset, err)
			continue
		}
		for k := range plaintexts {
			if opened[k].Cmp(plaintexts[k]) != 0 {
				t.Errorf("parties %v decrypt %v as %v", subset, plaintexts[k], opened[k])
			}
		}
	}
}

// zeros is an all-zero reader, used where ciphertext randomness does not matter.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// TestDeterministic checks that the same identities and manifest give the same key, and that a
// different session ID gives a different key.
func TestDeterministic(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	first, repeated := c.run(t), c.run(t)
	if first[0].ID != repeated[0].ID || first[0].Share.Cmp(repeated[0].Share) != 0 {
		t.Error("a repeated session gives another key")
	}
	c.manifest.Session = "other"
	if other := c.run(t); other[0].ID == first[0].ID {
		t.Error("another session gives the same key")
	}
}

// TestRestartFromLog checks that a party restarted after the session ends recovers its share from
// the log without sending anything.
func TestRestartFromLog(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	log := replaytest.NewLog(t, c.roster)
	var machines []*party.Machine
	for _, id := range c.ids {
		machines = append(machines, c.machine(t, id, c.manifest))
	}
	if err := partytest.Run(log, machines...); err != nil {
		t.Fatal(err)
	}
	records := len(log.Records)
	restarted := c.machine(t, c.ids[1], c.manifest)
	if err := partytest.Run(log, restarted); err != nil {
		t.Fatal(err)
	}
	before, after := machines[1].Round().(*keygen.Done), restarted.Round().(*keygen.Done)
	if before.Share.Cmp(after.Share) != 0 || before.ID != after.ID || len(log.Records) != records {
		t.Error("replaying the log gives another share, or writes records")
	}
}

// TestDisagreement checks that a manifest mismatch error names each differing field and member.
func TestDisagreement(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	other := c.manifest
	other.TrialTo++
	err := partytest.Run(replaytest.NewLog(t, c.roster),
		c.machine(t, c.ids[0], c.manifest), c.machine(t, c.ids[1], other), c.machine(t, c.ids[2], c.manifest))
	if !errors.Is(err, schema.ErrDisagree) || !strings.Contains(err.Error(), "trial_to is 4096 here and 4097 at bob") {
		t.Errorf("%v", err)
	}
	third := c.manifest
	third.Deadline = 1
	err = partytest.Run(replaytest.NewLog(t, c.roster),
		c.machine(t, c.ids[0], c.manifest), c.machine(t, c.ids[1], other), c.machine(t, c.ids[2], third))
	const want = "deadline is 1 (Unix time) here and none at alice; trial_to is 4096 here and 4097 at bob; deadline is 1 (Unix time) here and none at bob"
	if !errors.Is(err, schema.ErrDisagree) || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}

func TestStartRefuses(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	for want, change := range map[string]func(*schema.KeygenManifest){
		"threshold 2":          func(m *schema.KeygenManifest) { m.Threshold = 2 },
		"different consortium": func(m *schema.KeygenManifest) { m.Roster[0]++ },
		"key_bits":             func(m *schema.KeygenManifest) { m.KeyBits = 255 },
		"batch":                func(m *schema.KeygenManifest) { m.Batch = 0 },
	} {
		manifest := c.manifest
		change(&manifest)
		if _, err := keygen.Start(manifest, c.roster); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want an error about %q", err, want)
		}
	}
}

// TestNobodyIsFramed checks that nobody is blamed for inconsistent key shares, because one party
// can corrupt another's share. Here alice adds N to the product share that she sends bob. The value
// is unchanged modulo N, so the theta round does not detect it.
func TestNobodyIsFramed(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	n := c.run(t)[0].Key.N
	const noEffect = 0 // the sums of the first pass are used modulo N only
	for round, changes := range map[string]int{"product": noEffect, "product.2": 1, "prove": 1} {
		alice := c.altered(t, c.ids[0], c.manifest, func(name string, chunk party.Chunk) party.Chunk {
			if name != round || (chunk.To != 1 && chunk.To != party.Everybody) {
				return chunk
			}
			if chunk.To == party.Everybody { // broadcast a wrong verification key
				key := new(big.Int).SetBytes(chunk.Data)
				return party.Chunk{To: chunk.To, Data: schema.AppendUint(nil, key.Mod(key.Lsh(key, 1), n), len(chunk.Data))}
			}
			bound := new(big.Int).Lsh(big.NewInt(1), uint(8*len(chunk.Data)-1))
			values, err := schema.Ints(chunk.Data, len(chunk.Data), bound.Sub(bound, big.NewInt(1)))
			if err != nil {
				t.Fatal(err)
			}
			return party.Chunk{To: chunk.To, Data: schema.AppendInt(nil, values[0].Add(values[0], n), len(chunk.Data))}
		})
		machines := []*party.Machine{alice}
		for _, id := range append(c.ids[1:], nil) {
			machines = append(machines, c.machine(t, id, c.manifest))
		}
		err := partytest.Run(replaytest.NewLog(t, c.roster), machines...)
		if changes == noEffect && err != nil {
			t.Errorf("%s: %v", round, err)
		}
		failedWithoutBlame := errors.Is(err, paillier.ErrVerification) && party.Culprit(err) == "" &&
			!errors.Is(err, party.ErrInput)
		if changes != noEffect && !failedWithoutBlame {
			t.Errorf("%s: %v", round, err)
		}
	}
}

// TestKeyIDCoversTheKey checks that the id changes with every number in the key, and with the
// roster.
func TestKeyIDCoversTheKey(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	other := newConsortium(t, 4, 1, 256)
	base := paillier.Params{N: big.NewInt(77), HS: big.NewInt(9), Parties: 3, Threshold: 1, Kappa: 80, Y: big.NewInt(5),
		Verification: []*big.Int{big.NewInt(2), big.NewInt(3), big.NewInt(4)}}
	ids := map[[32]byte]string{keygen.KeyID(&paillier.Key{Params: base}, c.roster): "the key"}
	for name, change := range map[string]func(*paillier.Params){
		"N": func(p *paillier.Params) { p.N = big.NewInt(91) }, "y": func(p *paillier.Params) { p.Y = big.NewInt(6) },
		"verification key": func(p *paillier.Params) { p.Verification = []*big.Int{big.NewInt(2), big.NewInt(3), big.NewInt(5)} },
		"h_s":              func(p *paillier.Params) { p.HS = big.NewInt(10) }, "parties": func(p *paillier.Params) { p.Parties = 4 },
		"threshold": func(p *paillier.Params) { p.Threshold = 2 }, "kappa": func(p *paillier.Params) { p.Kappa = 81 },
		"roster": nil,
	} {
		params, roster := base, c.roster
		if change != nil {
			change(&params)
		} else {
			roster = other.roster
		}
		id := keygen.KeyID(&paillier.Key{Params: params}, roster)
		if same, found := ids[id]; found {
			t.Errorf("another %s has the id of %s", name, same)
		}
		ids[id] = "another " + name
	}
}

// TestConfirmChecksEveryBase checks that a modulus is rejected even if only the last base fails the
// biprimality test.
func TestConfirmChecksEveryBase(t *testing.T) {
	c := newConsortium(t, 3, 1, 256)
	// This name yields a batch with a single valid modulus. A protocol change requires a new name.
	c.manifest.Session = "test0"
	honest, confirms := c.modulus(t, 0)
	if cheated, _ := c.modulus(t, confirms); honest.Cmp(cheated) == 0 {
		t.Error("the key has a modulus that fails with the last base")
	}
}

// modulus generates a key and returns its modulus and the number of chunks that alice sends in
// confirm rounds. The last chunk holds her value for the last base and the chosen modulus. If wrong
// is nonzero, alice corrupts that chunk, counting from 1.
func (c *consortium) modulus(t *testing.T, wrong int) (n *big.Int, confirms int) {
	t.Helper()
	var machines []*party.Machine
	after := ""
	machines = append(machines, c.altered(t, c.ids[0], c.manifest, func(round string, chunk party.Chunk) party.Chunk {
		if round != "confirm" {
			if confirms == wrong && confirms > 0 && after == "" {
				after = round
			}
			return chunk
		}
		if confirms++; confirms == wrong {
			chunk.Data = slices.Clone(chunk.Data)
			chunk.Data[len(chunk.Data)-1] ^= 1
		}
		return chunk
	}))
	for _, id := range c.ids[1:] {
		machines = append(machines, c.machine(t, id, c.manifest))
	}
	if err := partytest.Run(replaytest.NewLog(t, c.roster), machines...); err != nil {
		t.Fatal(err)
	}
	if wrong > 0 && after != "moduli" {
		t.Errorf("after a batch that fails in confirm follows %q, want moduli of the next batch", after)
	}
	return machines[1].Round().(*keygen.Done).Key.N, confirms
}

// TestRoundsOfTheSearch checks in which rounds alice sends public and private messages. Each batch
// is prepared while the previous one is tested, so with t = 1 only the first needs separate
// preparation rounds, and each further attempt takes two rounds. With t = 2, preparation takes one
// round longer than testing.
func TestRoundsOfTheSearch(t *testing.T) {
	for _, c := range []struct {
		n, t    int
		session string
		want    string
	}{
		{3, 1, "s36", "agree private public; sieve private; candidates private; " +
			"moduli public private; biprime public private; moduli public private; biprime public private; " +
			"confirm public; share private; product private; theta public; " +
			"rescale private; product.2 private; theta.2 public; prove public"},
		{5, 2, "s47", "agree private public; sieve private; sieve-reduce private; candidates private; " +
			"moduli public private; sieve-reduce private; candidates private; moduli public private; " +
			"biprime public private; confirm public private; share private; product private; theta public; " +
			"rescale private; product.2 private; theta.2 public; prove public"},
	} {
		members := newConsortium(t, c.n, c.t, 256)
		members.manifest.Batch, members.manifest.Session = 4, c.session
		var sent []string
		alice := members.altered(t, members.ids[0], members.manifest, func(round string, chunk party.Chunk) party.Chunk {
			kind := map[bool]string{true: "public", false: "private"}[chunk.To == party.Everybody]
			if len(sent) == 0 || !strings.HasPrefix(sent[len(sent)-1], round+" ") {
				sent = append(sent, round+" "+kind)
			} else if last := &sent[len(sent)-1]; !strings.Contains(*last, kind) {
				*last += " " + kind
			}
			return chunk
		})
		machines := []*party.Machine{alice}
		for _, id := range members.ids[1:] {
			machines = append(machines, members.machine(t, id, members.manifest))
		}
		if err := partytest.Run(replaytest.NewLog(t, members.roster), machines...); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(sent, "; "); got != c.want {
			t.Errorf("alice sends %s\nwant %s", got, c.want)
		}
	}
}

// doneOf returns the result of a machine that has ended.
func doneOf(m *party.Machine) *keygen.Done { return m.Round().(*keygen.Done) }
