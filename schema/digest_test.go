package schema

import (
	"crypto/sha256"
	"encoding/binary"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// drawDigestInput generates a label followed by parts. The alphabet is small, so that different
// lists often have the same concatenation.
func drawDigestInput(t *rapid.T, name string) []string {
	return rapid.SliceOfN(rapid.StringMatching("[ab\x00]{0,3}"), 1, 4).Draw(t, name)
}

func digestOf(list []string) [32]byte {
	parts := make([][]byte, len(list)-1)
	for i := range parts {
		parts[i] = []byte(list[i+1])
	}
	return Digest(list[0], parts...)
}

func TestDigestIsInjective(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawDigestInput(t, "a"), drawDigestInput(t, "b")
		if (digestOf(a) == digestOf(b)) != reflect.DeepEqual(a, b) {
			t.Fatalf("%q and %q: same digest %t", a, b, digestOf(a) == digestOf(b))
		}
	})
	lists := [][]string{{""}, {"", ""}, {"", "", ""}, {"a"}, {"a", ""}, {"", "a"}, {"ab"}, {"a", "b"},
		{"b", "a"}, {"", "ab"}, {"", "a", "b"}}
	seen := map[[32]byte]int{}
	for i, list := range lists {
		if j, taken := seen[digestOf(list)]; taken {
			t.Errorf("%q and %q have the same digest", list, lists[j])
		}
		seen[digestOf(list)] = i
	}
}

// Digest prefixes the label and each part with its 8-byte length.
func TestDigestAsDocumented(t *testing.T) {
	want := sha256.Sum256([]byte("\x00\x00\x00\x00\x00\x00\x00\x05label\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x03abc"))
	if got := Digest("label", nil, []byte("abc")); got != want {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestInitialTranscriptDependsOnTheSession(t *testing.T) {
	roster := testRoster(t)
	other, err := NewRoster(testMembers(t, "alice", "bob", "dave"))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[[32]byte]bool{
		InitialTranscript(Keygen, "s", roster):    true,
		InitialTranscript(Propagate, "s", roster): true,
		InitialTranscript(Keygen, "t", roster):    true,
		InitialTranscript(Keygen, "s", other):     true,
		InitialTranscript(Keygen+"s", "", roster): true,
		InitialTranscript("", Keygen+"s", roster): true,
	}
	if len(seen) != 6 {
		t.Errorf("%d transcripts for 6 sessions", len(seen))
	}
	if !seen[InitialTranscript(Keygen, "s", testRoster(t))] {
		t.Error("the same session has two transcripts")
	}
}

func TestNextTranscriptIsInjective(t *testing.T) {
	small := rapid.Custom(func(t *rapid.T) [32]byte { return [32]byte{byte(rapid.IntRange(0, 1).Draw(t, "byte"))} })
	type step struct {
		Transcript [32]byte
		Round      int
		Heads      [][32]byte
	}
	steps := rapid.Custom(func(t *rapid.T) step {
		return step{small.Draw(t, "transcript"), rapid.SampledFrom([]int{0, 1, 256, MaxRound}).Draw(t, "round"),
			rapid.SliceOfN(small, 0, 3).Draw(t, "heads")}
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := steps.Draw(t, "a"), steps.Draw(t, "b")
		same := NextTranscript(a.Transcript, a.Round, a.Heads) == NextTranscript(b.Transcript, b.Round, b.Heads)
		if same != reflect.DeepEqual(a, b) {
			t.Fatalf("%v and %v: same transcript %t", a, b, same)
		}
	})
	// The transcript depends on every head digest and on their order. A zero digest differs from a
	// missing one.
	a, b, zero := [32]byte{1}, [32]byte{2}, [32]byte{}
	seen := map[[32]byte]bool{}
	for _, heads := range [][][32]byte{{a, b}, {b, a}, {a}, {a, zero}, {zero, a}, {zero, zero}, {zero}, {}} {
		seen[NextTranscript(zero, 1, heads)] = true
	}
	if len(seen) != 8 {
		t.Errorf("%d transcripts for 8 rounds", len(seen))
	}
	want := Digest("riskprop/v1 round", a[:], binary.BigEndian.AppendUint64(nil, 7), b[:])
	if got := NextTranscript(a, 7, [][32]byte{b}); got != want {
		t.Errorf("got %x, want %x", got, want)
	}
}
