// Package archive stores the records of a log in a single file, for offline use and long-term
// retention.
//
// [Create] starts a new archive or resumes an interrupted one. [Open] validates an entire archive
// and returns it as a read-only [bus.Log]. Like the rest of bus, this package does not interpret
// records. The checksums detect accidental corruption, not forgery, so the reader must authenticate
// each record from its contents.
//
// # Format
//
// An archive is a gzip-compressed tar file that standard tools can open: tar tzvf FILE lists it. It
// contains the following entries, in order:
//
//   - Documents, such as consortium.yaml, supplied by the caller of Create. A name consists of 1 to
//     100 letters, digits, dots, - and _, and begins with a letter or digit. The names "log" and
//     "parts" are reserved. There are at most 64 documents of at most 1 MiB each.
//   - Records. Heads appear in log order and are named log/SEQUENCE/SUBJECT, where SEQUENCE is the
//     decimal sequence number, zero-padded to 12 digits. Their modification time is when the log
//     stored them, or 0 if unknown. Parts are named parts/SUBJECT. They have neither a sequence
//     number nor a time, and may appear anywhere among the records. Package bus defines heads and
//     parts, and which subjects and data are valid.
//
// Sequence numbers increase and may have gaps. Document names and subjects are unique. All entries
// are regular files in the pax format (POSIX.1-2001). The only keys allowed in an extended header
// are path, for long names, and mtime, for fractional seconds. Mode, owner and group are fixed and
// carry no meaning, so the same contents produce the same bytes.
//
// Each entry, with its headers and padding, is a separate gzip member (RFC 1952, section 2.2), and
// the members are concatenated. As a result, records can be read individually, a checksum failure
// identifies the damaged one, and an interrupted export can resume after the last complete member.
// A final member holds the tar end-of-archive marker, 1024 zero bytes. Nothing may follow it, and a
// file without it is incomplete. Entries of 16 KiB or more are stored uncompressed, because
// encrypted records do not compress. Readers must nevertheless accept any valid gzip encoding.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package archive

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"riskprop/bus"
)

// Limits on the contents of an archive. Sizes are in bytes.
const (
	maxDocuments = 64
	maxDocument  = 1 << 20
	maxHeaders   = 4 << 10 // size of one entry's tar headers; the longest subject needs at most 2 KiB
	maxMember    = maxHeaders + bus.MaxRecord
)

// ErrDamaged means that a file is readable but is truncated, corrupt or not a log archive.
var ErrDamaged = errors.New("use another copy of the file, or export it again if its log still exists")

// Document is a file stored alongside the records, such as the consortium's configuration.
type Document struct {
	Name string // file name, such as consortium.yaml; see the package comment for valid names
	Data []byte
}

var documentName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// checkDocuments checks that documents have valid, unique names and are within the count and size
// limits.
func checkDocuments(documents []Document) error {
	if len(documents) > maxDocuments {
		return fmt.Errorf("more than %d documents", maxDocuments)
	}
	for i, d := range documents {
		switch {
		case !documentName.MatchString(d.Name) || d.Name == headsFolder || d.Name == partsFolder:
			return fmt.Errorf("invalid document name %q", d.Name)
		case len(d.Data) > maxDocument:
			return fmt.Errorf("document %s has %d bytes, want at most %d", d.Name, len(d.Data), maxDocument)
		case slices.ContainsFunc(documents[:i], func(other Document) bool { return other.Name == d.Name }):
			return fmt.Errorf("document %s occurs twice", d.Name)
		}
	}
	return nil
}
