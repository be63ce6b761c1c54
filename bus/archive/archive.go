// Package archive keeps the records of a log in one file, to be read offline and in many years.
//
// [Create] begins a file, or goes on with one that was interrupted. [Open] checks a whole file and
// returns it as a read-only [bus.Log]. Like all of bus, the package does not know what the records
// mean. The checksums in a file find accidents, not forgeries: the reader must verify from the
// bytes who wrote a record.
//
// # Format
//
// A file is a tar archive within gzip, which common tools open: tar tzvf FILE lists it. It has
// these entries, in this order:
//
//   - Documents, such as consortium.yaml. The caller of Create gives them and their names. A name has
//     1 to 100 letters, digits, dots, - and _, and begins with a letter or digit. There are at most 64
//     documents of at most 1 MiB each.
//   - Records. Heads are in the log's order, and are named log/SEQUENCE/SUBJECT, with the sequence
//     number in decimal and zeros in front up to 12 digits. Their modification time is when the log
//     stored them, or 0 if that is not known. Parts are named parts/SUBJECT. They have neither a sequence
//     number nor a time, and come wherever the exporter put them. Package bus says which records are
//     heads and which are parts, and what subjects and data are allowed.
//
// Sequence numbers rise, with gaps. No document and no subject occurs twice. All entries are
// regular files in the pax format (POSIX.1-2001). An extended header has at most the keys path, for
// long names, and mtime, for fractions of a second. Mode, owner and group are the same for all
// entries and mean nothing, so the same contents give the same bytes.
//
// Each entry, with its headers and padding, is a gzip member of its own (RFC 1952, section 2.2),
// and the next one follows directly. So a record can be read without those before it, a checksum
// tells which one is damaged, and an interrupted file can go on after its last complete member. One
// more member holds the end of a tar archive, 1024 zero bytes. Nothing follows it, and a file
// without it is incomplete. Entries of 16 KiB or more are stored as they are, because encrypted
// records do not get smaller. A reader must still expect any gzip.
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

// Limits of a file.
const (
	maxDocuments = 64
	maxDocument  = 1 << 20
	maxHeaders   = 4 << 10 // of one entry; 2 KiB is enough for the longest subject
	maxMember    = maxHeaders + bus.MaxRecord
)

// ErrDamaged means that a file was read and is not sound: it is incomplete, damaged, or no archive
// of a log at all.
var ErrDamaged = errors.New("use another copy of the file, or export it again if its log still exists")

// Document is a file that goes with the records, such as the consortium's configuration.
type Document struct {
	Name string // such as consortium.yaml; the package comment says what is allowed
	Data []byte
}

var documentName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// checkDocuments returns an error unless a file may begin with these documents.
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
