package propagate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/big"

	"riskprop/crypto/fixed"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// Config holds a party's inputs to a propagation. Key, KeyID and Share must be unset, unless the
// manifest names a key_session.
type Config struct {
	Manifest schema.PropagateManifest
	Roster   *schema.Roster
	Key      *paillier.Key
	KeyID    [32]byte
	Share    *big.Int       // this party's decryption key share; nil for an auditor, optional in a replay
	Ledger   *ledger.Ledger // this party's data; nil for an auditor
	Workers  job.Runner     // optional workers for randomizers and weighted sums; set by package riskprop

	// Ceilings maps each member's name to the maximum number of accounts it may announce. A nil map
	// disables the check.
	Ceilings map[string]int

	// Books applies only until the party has signed its head of the accept round, so a change never
	// stops a session that the party has accepted. Protocol 4 has no such round, and ignores it.
	Books BookRules
}

// Rules returns the rules that every party must use to read its ledger for the session m.
func Rules(m schema.PropagateManifest) ledger.Rules {
	return ledger.Rules{OwnFunds: m.OwnFunds, LeaveOut: m.LeaveOut, Outside: m.Outside, Reconcile: reconciles(m),
		Neighbourhood: m.Neighbourhood, MinAmount: fixed.Units(m.MinAmount)}
}

// Validate checks that the manifest is valid and consistent with the roster, key and ledger. The
// error says which parameter or input to change.
func (c Config) Validate() error {
	if err := c.Manifest.Validate(); err != nil {
		return err
	}
	switch {
	case c.Manifest.Roster != c.Roster.Digest():
		return errors.New("the terms are for a different consortium")
	case c.Manifest.Key != c.KeyID:
		return errors.New("the terms are for a different key")
	case c.Manifest.OwnKey() && (c.Key != nil || c.Share != nil):
		return errors.New("the session generates its own key and cannot use an existing one")
	case c.Manifest.OwnKey():
		if err := c.Manifest.Keygen().Validate(c.Roster.Len()); err != nil {
			return err
		}
	case c.Key.Parties != c.Roster.Len():
		return fmt.Errorf("the key is for %d parties, but the consortium has %d", c.Key.Parties, c.Roster.Len())
	}
	if _, err := PerCiphertext(c.Manifest, c.keyBits()); err != nil {
		return err
	}
	if c.Ledger == nil {
		return nil
	}
	member, ok := c.Roster.Index(c.Ledger.Bank)
	if !ok {
		return fmt.Errorf("%s is not a member of the consortium (%v)", c.Ledger.Bank, c.Roster.Names())
	}
	if !c.Ledger.Rules.Equal(Rules(c.Manifest)) {
		return errors.New("the data was read with rules that differ from the session's")
	}
	if err := c.Ledger.CheckPeriods(); err != nil {
		return err
	}
	if c.Ledger.Periods() > int(c.Manifest.Periods) {
		return fmt.Errorf("%s has transactions in period %d, but the session has periods 0 to %d",
			c.Ledger.Bank, c.Ledger.Periods()-1, c.Manifest.Periods-1)
	}
	if err := c.checkSizes(); err != nil {
		return err
	}
	if c.Share != nil && !c.Key.HasShare(member+1, c.Share) {
		return fmt.Errorf("the key share does not belong to %s", c.Ledger.Bank)
	}
	return nil
}

// maxAccounts returns the largest number of accounts that a bank may announce.
func (c Config) maxAccounts() uint32 {
	return cmp.Or(c.Manifest.MaxAccounts, schema.MaxAccounts)
}

// ScorePacking returns how the final scores of a session are packed into plaintexts.
func ScorePacking(m schema.PropagateManifest) fixed.Packing {
	return fixed.Packing{ScoreBits: int(m.ScoreBits), WeightBits: int(m.WeightBits),
		Steps: m.Iterations() * int(m.Periods)}
}

// slotBits returns the width of a final value in a packed plaintext.
func slotBits(m schema.PropagateManifest) int {
	packing := ScorePacking(m)
	switch {
	case !opensOnlyAlerts(m):
		return packing.SlotBits()
	case m.Neighbourhood: // the last step's weights have factorBits fractional bits instead of WeightBits
		return packing.ScaleBits() - packing.WeightBits + factorBits + Rules(m).AlertBits()
	}
	return packing.ScaleBits() + Rules(m).AlertBits()
}

// PerCiphertext returns how many final values of a session fit into one ciphertext of a key of the
// given size. If none does, the error says what to change.
func PerCiphertext(m schema.PropagateManifest, keyBits int) (int, error) {
	if !opensOnlyAlerts(m) {
		return ScorePacking(m).PerCiphertext(keyBits)
	}
	capacity := keyBits - 1 - maskBits
	if slotBits(m) > capacity {
		return 0, fmt.Errorf("an alert value needs %d bits, but a %d-bit key holds only %d: use fewer iterations, "+
			"periods or weight bits, or a longer key", slotBits(m), keyBits, capacity)
	}
	return capacity / slotBits(m), nil
}

// keyBits returns the size of the session's key.
func (c Config) keyBits() int {
	if !c.Manifest.OwnKey() {
		return c.Key.N.BitLen()
	}
	return int(c.Manifest.KeyBits)
}

// setup holds the read-only session parameters shared by all rounds.
type setup struct {
	Config
	n             int
	self          int // index in the roster, or -1 for an auditor
	packing       fixed.Packing
	perCiphertext int // scores in one packed ciphertext
	slotBits      int

	// These fields describe the key that the session generates. Like Key and Share, they are set
	// afterwards in a copy of the setup.
	generated *keygen.Done
	signs     *paillier.Signs

	blend bool // see [header]
}

// Start checks config with [Config.Validate] and returns the first round of a propagation.
func Start(config Config) (party.Round, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	s := &setup{Config: config, n: config.Roster.Len(), self: -1, packing: ScorePacking(config.Manifest)}
	if config.Ledger != nil {
		s.self, _ = config.Roster.Index(config.Ledger.Bank)
	}
	s.slotBits = slotBits(config.Manifest)
	var err error
	s.perCiphertext, err = PerCiphertext(config.Manifest, config.keyBits())
	return &agree{s}, err
}

// NewMachine returns a member's state machine for a propagation, or an auditor's if identity is
// nil.
func NewMachine(config Config, identity *party.Identity) (*party.Machine, error) {
	if identity != nil && config.Share == nil && !config.Manifest.OwnKey() {
		return nil, errors.New("a member needs its key share")
	}
	first, err := Start(config)
	if err != nil {
		return nil, err
	}
	session := party.Session{Proto: schema.Propagate, ID: config.Manifest.Session, Roster: config.Roster}
	return party.NewMachine(session, identity, config.Input(), first)
}

// accounts returns the number of the party's own accounts.
func (s *setup) accounts() int { return len(s.Ledger.Accounts) }

// packedCount returns the number of packed ciphertexts for a bank with the given number of
// accounts.
func (s *setup) packedCount(accounts int) int {
	return (s.Manifest.Opened(accounts) + s.perCiphertext - 1) / s.perCiphertext
}

// width returns the size of a ciphertext in bytes.
func (s *setup) width() int { return s.Key.Ring().Width() }

// ahead returns the number of parts to compute concurrently in a scores round.
func (s *setup) ahead() int {
	if s.Workers == nil {
		return parallel.Ahead()
	}
	return max(parallel.Ahead(), s.Workers.Capacity())
}

// randomizerStreams returns a separate re-randomization stream for each ciphertext, so that parts
// can be computed independently. Stream i is derived from name(i), which must be unique within the
// round.
func randomizerStreams(secrets *party.Secrets, name func(i int) int) func(i int) io.Reader {
	return func(i int) io.Reader { return secrets.Stream(fmt.Sprintf("randomizer %d", name(i))) }
}

// unmark randomizes the Jacobi symbols of the ciphertexts in v, which could otherwise be used to
// trace them. Element i's randomness is derived from name(i), which must be unique in the round.
func (s *setup) unmark(secrets *party.Secrets, name func(i int) int, v *modular.Vector) *modular.Vector {
	if s.signs == nil { // the key is from a key_session
		return v
	}
	return s.signs.Randomize(func(i int) io.Reader { return secrets.Stream(fmt.Sprintf("sign %d", name(i))) }, v)
}

// rerandomize is like rerandomizeLocally, but uses the workers if there are any.
func (c Config) rerandomize(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	if c.Workers != nil {
		return v.Mul(job.Randomizers(c.Workers, c.Key, c.Manifest.FullRandomizer, stream, v.Len()))
	}
	return c.rerandomizeLocally(stream, v)
}

// rerandomizeLocally multiplies every ciphertext by a fresh encryption of zero, computed in this
// process. The manifest selects the kind of randomizer.
func (c Config) rerandomizeLocally(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	if c.Manifest.FullRandomizer {
		return c.Key.RerandomizeFullEach(stream, v)
	}
	return c.Key.RerandomizeEach(stream, v)
}

// ownCiphertexts decodes ciphertexts that this party encoded. It panics if data is invalid.
func (s *setup) ownCiphertexts(data []byte) *modular.Vector {
	v, err := s.decode(data)
	if err != nil {
		panic("propagate: " + err.Error())
	}
	return v
}

// residues decodes already verified values modulo N. It panics if data is invalid.
func (s *setup) residues(data []byte) *modular.Vector {
	v, err := s.Key.ResidueRing().Decode(data)
	if err != nil {
		panic("propagate: " + err.Error())
	}
	return v
}

// decode decodes ciphertexts without checking that they are invertible.
func (s *setup) decode(data []byte) (*modular.Vector, error) { return s.Key.Ring().Decode(data) }
