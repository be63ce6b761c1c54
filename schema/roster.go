package schema

import (
	"crypto/fips140"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Limits on the size of a consortium. With only two members, each could subtract its own
// contribution from the result and learn the other's.
const (
	MinMembers = 3
	MaxMembers = 31
)

// Member is a bank with its public keys.
type Member struct {
	Name string
	Sign [32]byte // Ed25519 public key, for signatures
	Seal [32]byte // X25519 public key, for encrypting messages to the member
}

// Roster is an immutable list of a session's members, sorted by name. Indexes start at 0, so party
// i in the protocol's notation is member i-1.
type Roster struct {
	members     []Member
	digest      [32]byte
	allowFormer bool // accept heads that list parts addressed to non-members; see WithFormer
}

// NewRoster validates members and returns them as a sorted roster. It requires 3 to 31 members with
// valid, distinct names and distinct keys. Low-order keys are rejected, because they would let
// anybody sign for the member or read its messages.
func NewRoster(members []Member) (*Roster, error) {
	if len(members) < MinMembers || len(members) > MaxMembers {
		return nil, fmt.Errorf("a consortium must have %d to %d members, got %d", MinMembers, MaxMembers, len(members))
	}
	sorted := slices.Clone(members)
	slices.SortFunc(sorted, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	keys := make(map[[32]byte]string)
	parts := make([][]byte, 0, 3*len(sorted))
	for i, member := range sorted {
		if err := member.validate(); err != nil {
			return nil, fmt.Errorf("member %.40q: %w", member.Name, err)
		}
		if i > 0 && sorted[i-1].Name == member.Name {
			return nil, fmt.Errorf("member %q is listed twice", member.Name)
		}
		for _, key := range [][32]byte{member.Sign, member.Seal} {
			if owner, taken := keys[key]; taken {
				return nil, fmt.Errorf("members %q and %q share a key", owner, member.Name)
			}
			keys[key] = member.Name
		}
		parts = append(parts, []byte(member.Name), sorted[i].Sign[:], sorted[i].Seal[:])
	}
	return &Roster{members: sorted, digest: Digest("riskprop/v1 roster", parts...)}, nil
}

func (m Member) validate() error {
	if err := ValidateName(m.Name); err != nil {
		return err
	}
	if fips140.Enforced() {
		return errors.New("GODEBUG=fips140=only forbids X25519, which riskprop needs: use fips140=on")
	}
	if hasLowOrder(m.Seal) {
		return fmt.Errorf("sealing key %x is of low order", m.Seal)
	}
	if hasLowOrder(montgomery(m.Sign)) {
		return fmt.Errorf("signing key %x is of low order", m.Sign)
	}
	return nil
}

// hasLowOrder reports whether an X25519 public key has low order. A key exchange with such a key
// yields zero regardless of the private key (RFC 7748, section 6.1).
//
// The curve has cofactor 8 and its twist has cofactor 4, so the low-order points have only five
// u-coordinates, two of which have a second encoding below 2^255. A trial key exchange would also
// detect them, but would double the time needed to read an invitation.
func hasLowOrder(key [32]byte) bool {
	key[31] &= 0x7f // X25519 ignores the top bit
	switch hex.EncodeToString(key[:]) {
	case "0000000000000000000000000000000000000000000000000000000000000000", // 0
		"0100000000000000000000000000000000000000000000000000000000000000", // 1
		"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800", // point of order 8
		"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157", // point of order 8
		"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", // p-1
		"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", // p ≡ 0 (mod p)
		"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f": // p+1 ≡ 1 (mod p)
		return true
	}
	return false
}

// montgomery maps an Ed25519 key to an X25519 key of the same order, u = (1+y)/(1-y) mod 2^255-19
// (RFC 7748, section 4.1). It maps the neutral element, y = 1, to 0.
func montgomery(key [32]byte) [32]byte {
	one := big.NewInt(1)
	p := new(big.Int).Sub(powerOfTwo(255), big.NewInt(19))
	key[31] &= 0x7f // clear the sign of x
	slices.Reverse(key[:])
	y := new(big.Int).SetBytes(key[:])
	u := new(big.Int)
	u.ModInverse(new(big.Int).Sub(one, y), p) // if y = 1, there is no inverse and u stays 0
	u.Mul(u, y.Add(y, one)).Mod(u, p).FillBytes(key[:])
	slices.Reverse(key[:])
	return key
}

// Len returns the number of members.
func (r *Roster) Len() int { return len(r.members) }

// Member returns the member at zero-based index i.
func (r *Roster) Member(i int) Member { return r.members[i] }

// Names returns the members' names in the order of the roster.
func (r *Roster) Names() []string {
	names := make([]string, len(r.members))
	for i, member := range r.members {
		names[i] = member.Name
	}
	return names
}

// Index returns the index of the member with the given name and reports whether it was found.
func (r *Roster) Index(name string) (int, bool) {
	return slices.BinarySearchFunc(r.members, name, func(m Member, name string) int {
		return strings.Compare(m.Name, name)
	})
}

// Digest returns a digest of all names and keys.
func (r *Roster) Digest() [32]byte { return r.digest }

// WithFormer returns a copy of r that allows for former members. With the copy, [Open] accepts a
// head even if its parts are addressed to non-members. Use it to inspect records signed under an
// earlier roster, never to run or replay a session.
func (r Roster) WithFormer() *Roster {
	r.allowFormer = true
	return &r
}
