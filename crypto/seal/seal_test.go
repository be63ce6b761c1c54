package seal

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// key returns the private key of a test party.
func key(name string) *PrivateKey { return NewPrivateKey(sha256.Sum256([]byte(name))) }

// pair returns the Pair that the test party own uses to communicate with peer.
func pair(t interface{ Fatal(...any) }, own, peer string) *Pair {
	p, err := NewPair(key(own), key(peer).Public())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

var (
	texts    = rapid.SliceOfN(rapid.Byte(), 0, 200)
	contexts = rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 0, 5), 0, 4)
)

func TestOpenInvertsSeal(t *testing.T) {
	ends := [][2]*Pair{
		{pair(t, "alice", "bob"), pair(t, "bob", "alice")},
		{pair(t, "alice", "alice"), pair(t, "alice", "alice")}, // a party sealing a message to itself
	}
	rapid.Check(t, func(t *rapid.T) {
		pairs := rapid.SampledFrom(ends).Draw(t, "pair")
		text, context := texts.Draw(t, "text"), contexts.Draw(t, "context")
		box := pairs[0].Seal(text, context...)
		if len(box) != len(text)+overhead {
			t.Fatalf("%d bytes give a box of %d bytes, want %d more", len(text), len(box), overhead)
		}
		if again := pairs[0].Seal(text, context...); !bytes.Equal(box, again) {
			t.Fatal("sealing the same plaintext twice gave two different boxes")
		}
		for end, p := range pairs {
			got, err := p.Open(box, context...)
			if err != nil || !bytes.Equal(got, text) {
				t.Fatalf("end %d: %x, %v; want %x", end, got, err, text)
			}
		}
	})
}

func TestSealAndOpenDoNotModifyArguments(t *testing.T) {
	p := pair(t, "alice", "bob")
	text := make([]byte, 5, 100)
	copy(text, "hello")
	// Seal must not write to the spare capacity of the context slice.
	context := append(make([][]byte, 0, 8), []byte("slot"), []byte("seen"))
	box := p.Seal(text, context...)
	before := bytes.Clone(box)
	if _, err := p.Open(box, context...); err != nil || !bytes.Equal(box, before) {
		t.Errorf("the box changed: %v", err)
	}
	if string(text[:cap(text)][:6]) != "hello\x00" || string(context[0]) != "slot" || context[:3][2] != nil {
		t.Error("an argument changed")
	}
}

// mustNotOpen checks that p.Open rejects box with ErrOpen and returns no plaintext.
func mustNotOpen(t *testing.T, what string, p *Pair, box []byte, context ...[]byte) {
	t.Helper()
	text, err := p.Open(box, context...)
	if !errors.Is(err, ErrOpen) || text != nil {
		t.Errorf("%s: %q, %v", what, text, err)
	}
}

func TestOpenRefusesEveryChange(t *testing.T) {
	p := pair(t, "alice", "bob")
	context := []byte("slot")
	for _, text := range []string{"", "x", "a share of the decryption key"} {
		box := p.Seal([]byte(text), context)
		for bit := range 8 * len(box) {
			changed := bytes.Clone(box)
			changed[bit/8] ^= 1 << (bit % 8)
			mustNotOpen(t, fmt.Sprintf("bit %d flipped", bit), p, changed, context)
		}
		for n := range box {
			mustNotOpen(t, fmt.Sprintf("the first %d bytes", n), p, box[:n], context)
			mustNotOpen(t, fmt.Sprintf("without the first %d bytes", n+1), p, box[n+1:], context)
		}
		mustNotOpen(t, "a byte more", p, append(bytes.Clone(box), 0), context)
	}
	one, two := p.Seal([]byte("one"), context), p.Seal([]byte("two"), context)
	mustNotOpen(t, "the vector of another box", p, append(bytes.Clone(one[:sha256.Size]), two[sha256.Size:]...), context)
}

// The peer knows the keys, so it could seal a box with an arbitrary IV instead of the synthetic
// one. Open must reject such boxes; otherwise one plaintext could have many boxes, and two
// plaintexts could share a key.
func TestOpenRefusesChosenVectors(t *testing.T) {
	p := pair(t, "alice", "bob")
	context := [][]byte{[]byte("slot")}
	text := []byte("text")
	for _, vector := range [][32]byte{{}, {1}, p.syntheticIV([]byte("another text"), context)} {
		box := p.aead(vector, context).Seal(vector[:], make([]byte, 12), text, nil)
		mustNotOpen(t, "a chosen vector", p, box, context...)
	}
	vector := p.syntheticIV(text, context)
	box := p.aead(vector, context).Seal(vector[:], make([]byte, 12), text, nil)
	if got, err := p.Open(box, context...); err != nil || !bytes.Equal(got, text) {
		t.Errorf("the control: %q, %v", got, err)
	}
}

func TestOpenRefusesOtherPairs(t *testing.T) {
	box := pair(t, "alice", "bob").Seal([]byte("text"), []byte("slot"))
	for _, ends := range []string{
		"alice alice", "bob bob", "alice carol", "bob carol", "carol alice", "carol bob", "carol carol",
	} {
		own, peer, _ := strings.Cut(ends, " ")
		mustNotOpen(t, ends, pair(t, own, peer), box, []byte("slot"))
	}
}

// A Pair is symmetric, so the context must bind a box to its direction. It does so through the
// slot's subject, which names the sender and the recipient.
func TestContextBindsDirection(t *testing.T) {
	alice, bob := pair(t, "alice", "bob"), pair(t, "bob", "alice")
	there, back := []byte("risk.s.keygen.1.bob.alice.0"), []byte("risk.s.keygen.1.alice.bob.0")
	box := alice.Seal([]byte("text"), there)
	mustNotOpen(t, "reflected to alice", alice, box, back)
	mustNotOpen(t, "in the other direction", bob, box, back)
	if bytes.Equal(box, bob.Seal([]byte("text"), back)) {
		t.Error("both directions give the same box")
	}
}

func TestContextIsInjective(t *testing.T) {
	alice, bob := pair(t, "alice", "bob"), pair(t, "bob", "alice")
	list := rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom([]byte("ab\x00")), 0, 2), 0, 3)
	rapid.Check(t, func(t *rapid.T) {
		one, other := list.Draw(t, "one"), list.Draw(t, "other")
		text, err := bob.Open(alice.Seal([]byte("text"), one...), other...)
		if same := sameList(one, other); same != (err == nil) || same != (string(text) == "text") {
			t.Fatalf("sealed with %q, opened with %q: %q, %v", one, other, text, err)
		}
	})
}

// sameList reports whether a and b hold equal byte slices, treating nil and empty slices as equal.
func sameList(a, b [][]byte) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if !bytes.Equal(a[i], b[i]) {
			return false
		}
	}
	return true
}

// Encrypting two different plaintexts under the same key and nonce would expose both. The key is
// derived from the synthetic IV, so different boxes must have different IVs.
func TestDifferentPlaintextsUseDifferentKeys(t *testing.T) {
	p := pair(t, "alice", "bob")
	seen := map[[32]byte]string{}
	for _, context := range []string{"", "slot 0", "slot 1"} {
		for _, text := range []string{"", "\x00", "\x00\x00", "0", "1", "10", strings.Repeat("0", 64)} {
			box := p.Seal([]byte(text), []byte(context))
			what := fmt.Sprintf("%q in %q", text, context)
			if other, taken := seen[[32]byte(box)]; taken {
				t.Errorf("%s and %s have the same vector", what, other)
			}
			seen[[32]byte(box)] = what
		}
	}
	// For two plaintexts with a common prefix, the XOR of the ciphertexts must not be the XOR of
	// the plaintexts.
	one, two := p.Seal(bytes.Repeat([]byte{0}, 64)), p.Seal(append(bytes.Repeat([]byte{0}, 63), 1))
	equal := 0
	for i := range 63 {
		if one[sha256.Size+i] == two[sha256.Size+i] {
			equal++
		}
	}
	if equal > 10 {
		t.Errorf("%d of 63 bytes of the keystream are the same", equal)
	}
}

// lowOrder lists encodings of low-order points, which yield an all-zero shared secret with every
// private key (RFC 7748, section 6.1).
var lowOrder = []string{
	"0000000000000000000000000000000000000000000000000000000000000000",
	"0100000000000000000000000000000000000000000000000000000000000000",
	"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
	"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
}

func TestNewPairRefusesKeysOfLowOrder(t *testing.T) {
	for _, text := range lowOrder {
		for _, high := range []byte{0, 0x80} { // X25519 ignores the top bit
			peer := [32]byte(unhex(t, text))
			peer[31] |= high
			if p, err := NewPair(key("alice"), peer); err == nil || p != nil {
				t.Errorf("%x is accepted", peer)
			}
		}
	}
}

// The shared secret depends on the exact bytes of the public key, so a different encoding of the
// same curve point is treated as a different party.
func TestPairBindsTheEncodingOfThePeer(t *testing.T) {
	peer := key("bob").Public()
	peer[31] ^= 0x80
	p, err := NewPair(key("alice"), peer)
	if err != nil {
		t.Fatal(err)
	}
	mustNotOpen(t, "the peer's top bit set", pair(t, "bob", "alice"), p.Seal([]byte("text")))
}

func TestPairKeyDerivation(t *testing.T) {
	alice, bob := pair(t, "alice", "bob"), pair(t, "bob", "alice")
	if alice.Key("tags", []byte("s")) != bob.Key("tags", []byte("s")) {
		t.Error("the ends derive different keys")
	}
	seen := map[[32]byte]int{}
	for i, k := range [][32]byte{
		alice.Key("tags"), alice.Key("tags", nil), alice.Key("tags", []byte("s")), alice.Key("tag", []byte("ss")),
		alice.Key("tagss"), alice.Key(""), alice.Key("other", []byte("s")),
		pair(t, "alice", "carol").Key("tags"), pair(t, "alice", "alice").Key("tags"),
	} {
		if j, taken := seen[k]; taken {
			t.Errorf("keys %d and %d are the same", j, i)
		}
		seen[k] = i
	}
}

// A value that is printed by mistake must not reveal a secret.
func TestSecretsDoNotPrint(t *testing.T) {
	private, p := key("alice"), pair(t, "alice", "bob")
	secrets := [][]byte{p.secret[:], private.key.Bytes()}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%o", "%b"} {
		for _, value := range []any{p, *p, []*Pair{p}, []Pair{*p}, private, *private} {
			text := fmt.Sprintf(verb, value)
			for _, secret := range secrets {
				for _, form := range []string{"%v", "%x", "%X", "%s", "%q", "%o", "%b", "%#v"} {
					if shown := strings.Trim(fmt.Sprintf(form, secret[:4]), "[]"); strings.Contains(text, shown) {
						t.Errorf("%s of a %v shows a secret: %s", verb, reflect.TypeOf(value), text)
					}
				}
			}
		}
	}
}

func TestDeriveIsInjective(t *testing.T) {
	list := rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom([]byte("ab\x00")), 0, 2), 1, 4)
	rapid.Check(t, func(t *rapid.T) {
		one, other := list.Draw(t, "one"), list.Draw(t, "other")
		keyOne := Derive([]byte("secret"), string(one[0]), one[1:]...)
		keyOther := Derive([]byte("secret"), string(other[0]), other[1:]...)
		if same := keyOne == keyOther; same != sameList(one, other) {
			t.Fatalf("%q and %q: same key %t", one, other, same)
		}
	})
	if Derive([]byte("secret"), "label") == Derive([]byte("secre"), "label") {
		t.Error("the secret does not matter")
	}
}

// A Deriver reuses its state, which must not carry over from one call or goroutine to another.
func TestDeriverEqualsDerive(t *testing.T) {
	secret := []byte("secret")
	derive := Deriver(secret)
	var group sync.WaitGroup
	for g := range 4 {
		group.Go(func() {
			for size := range 200 {
				label, part := fmt.Sprint("label ", g), bytes.Repeat([]byte{byte(g)}, size)
				if got, want := derive(label, part, nil), Derive(secret, label, part, nil); got != want {
					t.Errorf("%s, %d bytes: got %x, want %x", label, size, got, want)
				}
			}
		})
	}
	group.Wait()
}

func TestTagIsInjective(t *testing.T) {
	k := sha256.Sum256([]byte("key"))
	list := rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom([]byte("ab\x00")), 0, 2), 0, 4)
	rapid.Check(t, func(t *rapid.T) {
		one, other := list.Draw(t, "one"), list.Draw(t, "other")
		if same := Tag(k, one...) == Tag(k, other...); same != sameList(one, other) {
			t.Fatalf("%q and %q: same tag %t", one, other, same)
		}
	})
	if Tag(k, []byte("x")) == Tag(sha256.Sum256([]byte("another key")), []byte("x")) {
		t.Error("the key does not matter")
	}
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	raw, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func BenchmarkSeal(b *testing.B) {
	p := pair(b, "alice", "bob")
	text := make([]byte, 512<<10-overhead)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		p.Seal(text, []byte("slot"), []byte("seen"))
	}
}

// A reused Tagger must return the same tags as Tag, regardless of earlier calls.
func TestTagger(t *testing.T) {
	key := sha256.Sum256([]byte("key"))
	tagger := NewTagger(key)
	for _, size := range []int{100, 0, 1, 64, 100} {
		if part := make([]byte, size); tagger.Tag(part, part) != Tag(key, part, part) {
			t.Errorf("another tag for parts of %d bytes", size)
		}
	}
}

// Open would refuse other pairs even if only one of a box's two keys were secret. So check each key
// by itself: the cipher's hides the plaintext, and the vector's keeps a guess from being confirmed.
func TestBothKeysOfABoxUseTheWholeSecret(t *testing.T) {
	var p Pair
	vectors, ciphertexts := make(map[[32]byte]bool), make(map[string]bool)
	for i := range len(p.secret) + 1 {
		vectors[p.syntheticIV([]byte("plaintext"), nil)] = true
		ciphertexts[string(p.aead([32]byte{}, nil).Seal(nil, make([]byte, 12), []byte("plaintext"), nil))] = true
		p.secret[i%len(p.secret)]++
	}
	if len(vectors) != 33 || len(ciphertexts) != 33 {
		t.Errorf("33 secrets give %d vectors and %d ciphertexts", len(vectors), len(ciphertexts))
	}
}

func TestPairUsesTheWholeSharedSecret(t *testing.T) {
	own := NewPrivateKey([32]byte{1, 2})
	shared, err := own.key.ECDH(own.key.PublicKey())
	if err != nil {
		t.Fatal(err)
	}
	public := own.Public()
	pair, err := NewPair(own, public)
	if err != nil || pair.secret != Derive(shared, "riskprop/v1 pair", public[:], public[:]) {
		t.Errorf("the pair's secret is not derived from the X25519 secret: %v", err)
	}
}
