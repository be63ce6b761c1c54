// Package config reads and writes the files that the people of a consortium keep.
//
//	identity.yaml     the secret of a party: a seed of 32 bytes, from which all its keys are derived,
//	                  and which can be encrypted with a passphrase
//	alice.pub.yaml    the name and the public keys of a party, for all others
//	consortium.yaml   all public files and the threshold: the same for all parties
//	invitation.txt    consortium, servers, CA, session template and bank codes, with their history
//	alice.yaml        where one party finds its identity, its data, the servers and the log
//	run.yaml          the parameters of a session: the same for all parties
//	export.yaml       how to read the tables of a bank: which columns they have
//	keys.age          the backup of a key share, always encrypted
//
// # Reading
//
// The files are YAML, but only a small part of it is accepted: one document with a mapping at its
// top, no unknown or repeated keys, no anchors, aliases, tags or directives, and no text of several
// lines. The type of a value follows from its key, not from its form: in "session: 2026" the value
// is the text 2026.
//
// A file has at most 64 KiB, a mapping 512 KiB, and an invitation 4 MiB.
// The numbers of tokens and of nested brackets are checked before the
// library's parser runs, since its time grows with the square of the depth, and its stack with the
// depth.
//
// An error is one line. It names the file, the line and column if there is one, and the field, and
// says what to write instead.
//
// [Load] reads files without secrets. [ReadIdentity], [ReadKeyShare] and [Passphrase] read
// files with secrets, and no error contains anything of those. All are regular files or pipes. Only its
// owner may have access to an identity or a passphrase.
//
// # Writing
//
// A file is never overwritten. It appears under its name when it is complete and on the disk, or
// not at all; see package disk.
//
// # Secrets
//
// Whoever has the seed of a party can sign in its name, open everything that was ever sealed for
// it, and log in at the servers in its place. An [Identity] or a [KeyShare] that is printed by
// mistake shows only a name.
//
// [Identity.Wipe] overwrites the seed. The buffers into which a file was read and decrypted are
// overwritten as soon as they are parsed. Go does not allow overwriting everything. These copies
// remain in memory:
//
//   - the texts that the YAML parser cuts out of such a buffer, and the numbers of a key share,
//   - the passphrase as age keeps it, and age's own buffers,
//   - what the standard library derives from a key, such as the state of a cipher,
//   - whatever a stack held before it grew.
//
// So a process that has held a secret must not leave a core dump.
//
// A program needs [Party], [Session], [Parameters], [Invitation] and [Workers]. It sets up a
// consortium with [CreateIdentity], a [Role] such as [Member] or [Operator], [Public],
// [NewConsortium] and [Consortium]. It reads files with [LoadSession], or with [Load] and
// [ParseParty], [ParsePublic] or [ParseConsortium]. The rest is exported for riskprop's own
// commands. Programs should start at [riskprop/party/riskprop].
package config

import (
	"encoding/hex"

	"riskprop/schema"
)

// Role is what a party does in its consortium.
type Role string

const (
	Member   Role = "member"   // brings data and holds shares of keys
	Auditor  Role = "auditor"  // reads sessions and sends nothing
	Operator Role = "operator" // runs the servers
)

// Name is the name of a party on the command line.
// It is exported for riskprop's own commands.
type Name string

// UnmarshalText returns an error for a name that no party can have.
func (n *Name) UnmarshalText(text []byte) error {
	*n = Name(text)
	return schema.ValidateName(string(text))
}

// Hex32 is 32 bytes that are written as 64 lower-case hexadecimal digits.
type Hex32 [32]byte

// String returns the 64 digits.
func (h Hex32) String() string { return hex.EncodeToString(h[:]) }

// fileVersion is the version of all files. A session file may also have version 2.
const fileVersion = 1

// Load reads a regular file and parses it.
func Load[T *Party | *Consortium | *Invitation | Public](
	path string, parse func(file string, data []byte) (T, error),
) (T, error) {
	data, err := readPublic(path)
	if err != nil {
		var none T
		return none, err
	}
	return parse(path, data)
}
