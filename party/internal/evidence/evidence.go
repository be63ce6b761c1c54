// Package evidence writes and opens the file that an auditor keeps of a session.
//
// The file is an archive as package bus/archive describes it: tar within gzip. It begins with two
// documents:
//
//   - consortium.yaml has the public keys of all members, with which their signatures are verified
//   - evidence.json says which sessions the file has, for which protocol, and who has exported it; see
//     [Contents]
//
// The records of the sessions follow: the heads in the log's order, and before each head the parts
// that it lists. Other parts are left out, since no member has signed them. An auditor's file has
// what everybody may read. A member's file also has what is sealed for this member, and what it has
// sealed for others, so that its side can be replayed. All else that is sealed is in the file only
// as a digest, which its sender has signed.
//
// No record in a file is trusted for being there. Who audits it verifies all signatures and
// digests.
package evidence

import (
	"bytes"
	"cmp"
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

// The documents of a file.
const (
	consortiumFile = "consortium.yaml"
	contentsFile   = "evidence.json"
)

// version is that of the documents of a file with [Terms]. Others keep version 1, which earlier
// releases read.
const version = 2

// maxSessions is the largest number of sessions in a file. An export has at most three. With
// thousands, a small file could keep an auditor busy for days.
const maxSessions = 8

// Contents says what is in a file.
type Contents struct {
	Version  int    `json:"version"`  // of this document
	Protocol int    `json:"protocol"` // the highest protocol of the sessions
	Software string `json:"software"` // version of the program that has written the file
	Reader   string `json:"reader"`   // who has exported the file, and could read what is in it
	Sessions []Name `json:"sessions"` // a key generation comes before the propagation that uses its key

	Terms *Terms `json:"terms,omitempty"` // of a month with absent members or ceilings
}

// Name identifies a session.
type Name struct {
	Protocol string `json:"protocol"` // keygen or propagate
	Session  string `json:"session"`
}

// File is an open file.
type File struct {
	Contents
	Consortium *config.Consortium // with any absent members
	Month      *Month             // nil without Terms
	Log        *archive.Log
}

// ErrOther is wrapped when a file is sound, but not one that this program can audit.
var ErrOther = errors.New("cannot audit the file")

// Open checks a whole file and opens it. It calls each for every record, unless each is nil; see
// [archive.Open].
func Open(path string, each func(bus.Record) error) (*File, error) {
	f, err := Salvage(path, each)
	if f != nil && err != nil {
		f.Log.Close() // it was only read
		return nil, err
	}
	return f, err
}

// Salvage is [Open], except that it returns both the error and the file if the damage lies after
// the documents. The file then has the records before the damage.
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

// checkKind returns an error if a file does not even begin like one from Write.
func checkKind(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() // it is only read
	begin := make([]byte, 2)
	_, err = io.ReadFull(file, begin)
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: %s is empty: use another copy, or export it again", ErrOther, path)
	}
	if err != nil || begin[0] != 0x1f || begin[1] != 0x8b { // gzip
		return fmt.Errorf("%w: %s is not a file from riskprop audit export or demo --evidence", ErrOther, path)
	}
	return nil
}

// readDocuments reads what the file says of itself. Unless the file is of another kind or version,
// an error wraps [archive.ErrDamaged].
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
			ErrOther, f.Version, f.Protocol, version, schema.Protocol, schema.Protocol6, schema.Version(f.Software))
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := cmp.Or(err, decoder.Decode(new(Contents)), f.validate()); err != nil {
		return fmt.Errorf("%s: %w; %w", contentsFile, err, archive.ErrDamaged)
	}
	f.Consortium, err = config.ParseConsortium(consortiumFile, consortium)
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

// validate returns an error unless Write can have written the contents.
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
