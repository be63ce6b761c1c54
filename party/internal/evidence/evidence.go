// Package evidence reads and writes evidence files, which preserve a session's records for
// auditing.
//
// An evidence file is a gzipped tar archive in the format of package bus/archive. It begins with
// two documents:
//
//   - consortium.yaml holds all members' public keys, for verifying their signatures
//   - evidence.json lists the sessions, their protocol and who exported them; see [Contents]
//
// The sessions' records follow: the heads in log order, each preceded by the parts it lists.
// Unlisted parts are omitted, since no member has signed them. An auditor's file contains the
// records that everyone may read. A member's file also contains the sealed (encrypted) parts that
// the member sent or received, so that the member's computation can be replayed. Other sealed parts
// appear only as digests signed by their senders.
//
// The records in a file are untrusted: an audit verifies all signatures and digests.
package evidence

import (
	"bytes"
	"cmp"
	"crypto/fips140"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/party/config"
	"riskprop/schema"
)

// Names of the documents in an evidence file.
const (
	consortiumFile = "consortium.yaml"
	contentsFile   = "evidence.json"
)

// version is the latest format version, used for files that contain [Terms]. Files without terms
// use version 1, so that earlier releases can read them.
const version = 2

// maxSessions limits the sessions in a file. A genuine export has at most three, but a small file
// listing thousands could take days to audit.
const maxSessions = 8

// Contents describes an evidence file. It is stored as evidence.json.
type Contents struct {
	Version  int    `json:"version"`  // format version of evidence.json
	Protocol int    `json:"protocol"` // highest protocol version among the sessions
	Software string `json:"software"` // version of the program that wrote the file
	Reader   string `json:"reader"`   // party that exported the records from the log
	Sessions []Name `json:"sessions"` // sessions in the file; a key generation precedes the propagation that uses it

	// Terms holds the month's agreed terms if members were absent, or if the members signed limits
	// on their numbers of accounts (ceilings). Otherwise it is nil.
	Terms *Terms `json:"terms,omitempty"`
}

// Name identifies a session.
type Name struct {
	Protocol string `json:"protocol"` // keygen or propagate
	Session  string `json:"session"`
}

// File is an open evidence file.
type File struct {
	Contents
	Consortium *config.Consortium // all members, including any that were absent that month
	Month      *Month             // parsed Terms, or nil if there are none
	Log        *archive.Log
}

// ErrOther indicates a file whose type or version this program cannot audit. Damage is reported as
// [archive.ErrDamaged] instead.
var ErrOther = errors.New("cannot audit the file")

// Open opens an evidence file and checks all of it for damage. It passes every record to the
// optional callback; see [archive.Open].
func Open(path string, each func(bus.Record) error) (*File, error) {
	f, err := Salvage(path, each)
	if f != nil && err != nil {
		f.Log.Close() // read-only, so a close error loses no data
		return nil, err
	}
	return f, err
}

// Salvage is like [Open], but tolerates damage after consortium.yaml and evidence.json. In that
// case it returns both the error and a File with the records before the damage.
func Salvage(path string, each func(bus.Record) error) (*File, error) {
	if err := checkKind(path); err != nil {
		return nil, err
	}
	log, damage := archive.Salvage(path, each)
	if log == nil {
		return nil, damage
	}
	f := &File{Log: log}
	if err := f.readDocuments(); err != nil {
		return nil, errors.Join(cmp.Or(damage, fmt.Errorf("%s: %w", path, err)), log.Close())
	}
	return f, damage
}

// checkKind returns an error unless the file starts with the gzip magic number.
func checkKind(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() // read-only, so a close error loses no data
	magic := make([]byte, 2)
	_, err = io.ReadFull(file, magic)
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: %s is empty: use another copy, or export it again", ErrOther, path)
	}
	if err != nil || magic[0] != 0x1f || magic[1] != 0x8b {
		return fmt.Errorf("%w: %s is not a file from riskprop audit export or demo --evidence", ErrOther, path)
	}
	return nil
}

// readDocuments parses evidence.json and consortium.yaml. Errors wrap [ErrOther] for an unsupported
// file type or version, and [archive.ErrDamaged] for invalid contents.
func (f *File) readDocuments() error {
	text, consortium := f.Log.Document(contentsFile), f.Log.Document(consortiumFile)
	if text == nil && f.Log.Document(headsFile) != nil {
		return fmt.Errorf("%w: it has saved heads, which cannot be replayed: "+
			"check its folder with riskprop audit sessions --evidence", ErrOther)
	}
	if text == nil || consortium == nil {
		return fmt.Errorf("%s or %s is missing; %w", contentsFile, consortiumFile, archive.ErrDamaged)
	}
	err := json.Unmarshal(text, &f.Contents)
	if f.Version > version || (f.Protocol > 0 && !schema.Speaks(f.Protocol)) {
		return fmt.Errorf("%w: it has version %d and protocol %d, "+
			"but this program reads up to version %d and protocols %d to %d: use riskprop %s, which wrote it",
			ErrOther, f.Version, f.Protocol, version, schema.Protocol4, schema.Protocol8,
			schema.SanitizeSoftware(f.Software))
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := cmp.Or(err, decoder.Decode(new(Contents)), f.validate()); err != nil {
		return fmt.Errorf("%s: %w; %w", contentsFile, err, archive.ErrDamaged)
	}
	f.Consortium, err = config.ParseConsortium(consortiumFile, consortium)
	if err != nil && fips140.Enforced() {
		return err // this mode rejects every consortium, so the file may well be intact
	}
	if err != nil {
		return fmt.Errorf("%w; %w", err, archive.ErrDamaged)
	}
	if f.Terms == nil {
		return nil
	}
	f.Month, err = f.readMonth()
	if err != nil {
		return fmt.Errorf("the terms in %s: %w; %w", contentsFile, err, archive.ErrDamaged)
	}
	return nil
}

// validate checks that c is well formed.
func (c Contents) validate() error {
	if c.Version < 1 || c.Protocol < 1 {
		return errors.New("the version or protocol is missing")
	}
	if (c.Terms != nil) != (c.Version == version) {
		return errors.New("terms are required in version 2, and not allowed in other versions")
	}
	if err := schema.ValidateName(c.Reader); err != nil {
		return fmt.Errorf("reader: %w", err)
	}
	if len(c.Sessions) > maxSessions {
		return fmt.Errorf("it has %d sessions, but the limit is %d", len(c.Sessions), maxSessions)
	}
	for i, name := range c.Sessions {
		if slices.Contains(c.Sessions[:i], name) {
			return fmt.Errorf("the session %s is listed twice", name.Session)
		}
		slot := schema.Slot{Session: name.Session, Proto: name.Protocol, To: schema.All, From: "x"}
		if err := slot.Validate(); err != nil {
			return err
		}
	}
	return nil
}
