package party

import (
	"crypto/mlkem"
	"errors"
	"iter"
	"slices"

	"riskprop/crypto/seal"
)

// NewHybridKeys returns the keys that a member uses until the [Hybrid] key exchange finishes. It
// extends [NewSessionKeys]: the key for the member's messages to itself is derived from the
// identity's seed instead of by X25519, so they have post-quantum protection from the start.
func NewHybridKeys(id *Identity, session Session, input [32]byte) (SessionKeys, error) {
	keys, err := NewSessionKeys(id, session, input)
	if self, isMember := session.Roster.Index(id.name); isMember && err == nil {
		own := seal.Derive(id.seed[:], "riskprop/v1 own pair", []byte(session.Proto), []byte(session.ID))
		keys.pairs[self] = seal.RestorePair(own)
	}
	return keys, err
}

// Hybrid returns the first of two key exchange rounds, after which the session continues with next.
// The exchange mixes ML-KEM-768 secrets into the key of every pair of members, and fresh randomness
// into the key that seeds each party's [Secrets]. See PROTOCOL.md, section 1.9.
func Hybrid(members int, next Round) Round { return &sealKeys{members, next} }

// sealKeys is the round in which every member broadcasts its public ML-KEM key.
type sealKeys struct {
	members int
	next    Round
}

// plan builds the plan for a key exchange round. It takes the phase from r.next.
func (r *sealKeys) plan(name string, about About, messages []Message) Plan {
	next := r.next.Plan()
	return Plan{Name: name, About: about, Messages: messages, Phase: next.Phase, Search: true, Rest: next.Rest}
}

func (r *sealKeys) Plan() Plan {
	about := About{
		Summary: "post-quantum public keys",
		Purpose: "Each bank publishes an ML-KEM key, for post-quantum seals on its private messages.",
		Public:  "an ML-KEM public key",
	}
	return r.plan("seal-keys", about, EachToAll(r.members, mlkem.EncapsulationKeySize768, 1))
}

// decapsulationKey returns a member's private ML-KEM key for the session.
func (k SessionKeys) decapsulationKey(self int) *mlkem.DecapsulationKey768 {
	d, z := k.pairs[self].Key("ML-KEM d"), k.pairs[self].Key("ML-KEM z")
	key, err := mlkem.NewDecapsulationKey768(append(d[:], z[:]...))
	if err != nil {
		panic("party: " + err.Error()) // unreachable: the seed has the right length
	}
	return key
}

func (r *sealKeys) Send(s *Secrets) iter.Seq2[Chunk, error] {
	return func(yield func(Chunk, error) bool) {
		yield(Chunk{To: Everybody, Data: s.keys.decapsulationKey(s.self).EncapsulationKey().Bytes()}, nil)
	}
}

func (r *sealKeys) Verify(_ Message, data []byte) error {
	if _, err := mlkem.NewEncapsulationKey768(data); err != nil {
		return errors.New("its ML-KEM key is invalid")
	}
	return nil
}

func (r *sealKeys) Next(in Inbox) (Round, error) { return &sealSecrets{r, in.Broadcast}, nil }

// sealSecrets is the round in which every member encapsulates a secret to every member.
//
// Encapsulation is the only use of system randomness in a round. Its output cannot be recomputed,
// so a party first saves its secrets and ciphertexts in a message to itself. A restarted party, a
// second instance or a replay recovers them from the log. A replay therefore cannot check them.
type sealSecrets struct {
	*sealKeys
	keys [][]byte // encapsulation keys, by roster index
}

// encapsulationSize is the combined size in bytes of a shared secret and its ciphertext.
const encapsulationSize = mlkem.SharedKeySize + mlkem.CiphertextSize768

func (r *sealSecrets) Plan() Plan {
	about := About{
		Summary: "secrets for sealing messages",
		Purpose: "Each pair of banks exchanges secrets and derives the key that seals their messages.",
		Sealed:  "an encapsulated secret",
		Own:     "a copy of its secrets",
	}
	var messages []Message
	for from := range r.members {
		messages = append(messages,
			Message{From: from, To: from, Width: r.members * encapsulationSize, Min: 1, Max: 1, Fresh: true})
	}
	others := EachToEach(r.members, r.members, mlkem.CiphertextSize768, 1)
	others = slices.DeleteFunc(others, func(m Message) bool { return m.From == m.To })
	plan := r.plan("seal-secrets", about, append(messages, others...))
	plan.hybrid = true
	return plan
}

func (r *sealSecrets) Send(s *Secrets) iter.Seq2[Chunk, error] {
	return func(yield func(Chunk, error) bool) {
		own := s.Restored(s.self)
		for member := len(own) / encapsulationSize; member < r.members; member++ {
			key, err := mlkem.NewEncapsulationKey768(r.keys[member])
			if err != nil {
				panic("party: " + err.Error()) // unreachable: sealKeys.Verify accepted the key
			}
			secret, ciphertext := key.Encapsulate()
			own = slices.Concat(own, secret, ciphertext)
		}
		for member := range r.members {
			data := own[member*encapsulationSize:][mlkem.SharedKeySize:encapsulationSize]
			if member == s.self {
				data = own
			}
			if !yield(Chunk{To: member, Data: data}, nil) {
				return
			}
		}
	}
}

// Verify accepts any ciphertext, as ML-KEM does. An invalid one yields a mismatched key, so the
// sender's later parts fail to decrypt. The recipient blames the sender, but cannot prove it.
func (r *sealSecrets) Verify(Message, []byte) error { return nil }

func (r *sealSecrets) Next(Inbox) (Round, error) { return r.next, nil }

// hybrid returns k with the secrets exchanged in the "seal-secrets" round mixed in.
func (k SessionKeys) hybrid(in Inbox) SessionKeys {
	own, private := in.Private[in.Self], k.decapsulationKey(in.Self)
	next := SessionKeys{root: seal.Derive(k.root[:], "riskprop/v1 hybrid root", own), pairs: slices.Clone(k.pairs)}
	for member, ciphertext := range in.Private {
		if member == in.Self {
			continue
		}
		received, err := private.Decapsulate(ciphertext)
		if err != nil {
			panic("party: " + err.Error()) // unreachable: the plan fixes the ciphertext length
		}
		// Order the two secrets by roster index so that both sides derive the same key.
		fromLow, fromHigh := own[member*encapsulationSize:][:mlkem.SharedKeySize], received
		if member < in.Self {
			fromLow, fromHigh = fromHigh, fromLow
		}
		classical := k.pairs[member].Secret()
		secrets := slices.Concat(fromLow, fromHigh, classical[:])
		next.pairs[member] = seal.RestorePair(seal.Derive(secrets, "riskprop/v1 hybrid pair", in.Transcript[:]))
	}
	return next
}
