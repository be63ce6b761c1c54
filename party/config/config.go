// Package config reads and writes a consortium's configuration and key files.
//
//	identity.yaml     a party's secret 32-byte seed, from which all its keys are derived;
//	                  optionally encrypted with a passphrase
//	alice.pub.yaml    a party's name and public keys, shared with the other parties
//	consortium.yaml   all public files and the threshold; identical for all parties
//	invitation.txt    consortium, servers, CA, session template and bank codes, with their history
//	alice.yaml        the locations of one party's identity, data, servers and log
//	run.yaml          session parameters; identical for all parties
//	export.yaml       the mapping that describes the columns of a bank's tables
//	keys.age          the backup of a key share, always encrypted
//
// # Reading
//
// Only a small subset of YAML is accepted: a single document with a top-level mapping, and no
// unknown or duplicate keys, anchors, aliases, tags, directives or multi-line strings. A value's
// type is determined by its key, not its syntax: in "session: 2026" the value is the string "2026".
//
// Configuration files are limited to 64 KiB, except for export mappings and bank code lists (512
// KiB) and invitations (4 MiB). Token count and bracket depth are checked before the YAML parser
// runs, because the parser takes quadratic time and its stack grows with the nesting depth.
//
// Each error is a single line that gives the file, the line and column if known, the field and a
// suggested fix.
//
// [Load] reads files without secrets. [ReadIdentity], [ReadKeyShare] and [Passphrase] read secret
// files, and never quote their contents in errors. All inputs must be regular files or pipes. On
// Unix, identity and passphrase files must be accessible only to their owner, except that a
// non-root process accepts a group-readable file owned by root.
//
// # Writing
//
// Files are never overwritten. A new file appears atomically, once it is complete and synced to
// disk; see package disk.
//
// # Secrets
//
// Anyone with a party's seed can sign and log in as that party, and decrypt everything ever sealed
// for it. Printing an [Identity] or a [KeyShare] by mistake reveals only a name.
//
// [Identity.Wipe] overwrites the seed. Buffers used to read and decrypt a file are overwritten as
// soon as they are parsed. However, Go cannot wipe every copy, and the following remain in memory:
//
//   - strings that the YAML parser copies from those buffers, and the integers of a key share,
//   - the age library's buffers and its copy of the passphrase,
//   - values that the standard library derives from a key, such as cipher state,
//   - old copies of goroutine stacks that have grown.
//
// A process that has held a secret must therefore not dump core.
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
	Member   Role = "member"   // contributes data and holds key shares
	Auditor  Role = "auditor"  // reads sessions and sends nothing
	Operator Role = "operator" // runs the servers
)

// Name is a party name given on the command line.
type Name string

// UnmarshalText sets n to text, and returns an error if it is not a valid party name.
func (n *Name) UnmarshalText(text []byte) error {
	*n = Name(text)
	return schema.ValidateName(string(text))
}

// Hex32 is a 32-byte value formatted as 64 lower-case hexadecimal digits.
type Hex32 [32]byte

// String returns h in hexadecimal.
func (h Hex32) String() string { return hex.EncodeToString(h[:]) }

// fileVersion is the format version of the configuration files. Session files may also use versions
// 2 and 3.
const fileVersion = 1

// Load reads the regular file or pipe at path and parses it.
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
