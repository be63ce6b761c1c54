package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"strings"

	"riskprop/bus"
)

// contents is an open file and what is known of it. The data of records stays on the disk.
type contents struct {
	file      *os.File
	unpacker  *unpacker
	documents []Document
	records   map[string]place // by subject
	heads     []string         // the subjects of the heads, in order
	end       int64            // offset after the last entry
}

// place is where the file has a record.
type place struct {
	seq      uint64 // 0 for a part
	from, to int64
}

func newContents(file *os.File) *contents {
	return &contents{file: file, unpacker: newUnpacker(), records: make(map[string]place)}
}

// last returns the sequence number of the last head, or 0 if there is none.
func (c *contents) last() uint64 {
	if len(c.heads) == 0 {
		return 0
	}
	return c.records[c.heads[len(c.heads)-1]].seq
}

// scan reads the file from its beginning to its end, and calls each for every record, unless it is
// nil. The record's data is valid until each returns. After an error that wraps ErrDamaged, c has
// everything before the damage.
func (c *contents) scan(each func(bus.Record) error) error {
	c.unpacker.seek(c.file, 0, math.MaxInt64)
	for {
		e, err := c.unpacker.next()
		if err == io.EOF {
			return nil
		}
		r, isRecord := e.record()
		switch {
		case err != nil:
		case isRecord:
			err = c.addRecord(r, c.unpacker.offset())
		default:
			err = c.addDocument(Document{e.name, bytes.Clone(e.data)}, c.unpacker.offset())
		}
		if err != nil {
			return c.damaged(e.name, err)
		}
		if isRecord && each != nil {
			if err := each(r); err != nil {
				return err
			}
		}
	}
}

// damaged explains why scan cannot read the next entry. name is the entry's, if it is known.
func (c *contents) damaged(name string, err error) error {
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return err
	}
	if err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%s: incomplete: it ends after head %d of the log; %w", c.file.Name(), c.last(), ErrDamaged)
	}
	where := fmt.Sprintf("entry %d", len(c.documents)+len(c.records)+1)
	if name != "" {
		where += fmt.Sprintf(" (%q)", name)
	}
	return fmt.Errorf("%s: %s: damaged: %v; %w", c.file.Name(), where, err, ErrDamaged)
}

// addDocument takes d for the next entry, which ends at offset to, unless it must not be there.
func (c *contents) addDocument(d Document, to int64) error {
	if len(c.records) > 0 {
		return errors.New("unexpected document after the first record")
	}
	documents := append(c.documents, d)
	if err := checkDocuments(documents); err != nil {
		return err
	}
	c.documents, c.end = documents, to
	return nil
}

// checkRecord returns an error unless r may be the next entry.
func (c *contents) checkRecord(r bus.Record) error {
	if err := bus.CheckRecord(r.Subject, r.Data); err != nil {
		return err
	}
	if _, twice := c.records[r.Subject]; twice {
		return fmt.Errorf("%s occurs twice", r.Subject)
	}
	switch head := bus.Match(bus.Heads, r.Subject); {
	case !head && r.Seq != 0:
		return fmt.Errorf("%s is a part, but has the sequence number %d", r.Subject, r.Seq)
	case head && r.Seq == 0:
		return fmt.Errorf("%s is a head, but has no sequence number", r.Subject)
	case head && r.Seq <= c.last():
		return fmt.Errorf("head %d (%s) comes after head %d", r.Seq, r.Subject, c.last())
	}
	return nil
}

// addRecord takes r for the next entry, which ends at offset to, unless checkRecord refuses it.
func (c *contents) addRecord(r bus.Record, to int64) error {
	if err := c.checkRecord(r); err != nil {
		return err
	}
	subject := strings.Clone(r.Subject) // which may be a part of something large
	c.records[subject] = place{r.Seq, c.end, to}
	if r.Seq != 0 {
		c.heads = append(c.heads, subject)
	}
	c.end = to
	return nil
}

// read returns the record under subject, or an error that wraps bus.ErrNone.
func (c *contents) read(subject string) (bus.Record, error) {
	p, there := c.records[subject]
	if !there {
		return bus.Record{}, fmt.Errorf("%s has no %s: %w", c.file.Name(), subject, bus.ErrNone)
	}
	c.unpacker.seek(c.file, p.from, p.to)
	e, err := c.unpacker.next()
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return bus.Record{}, err
	}
	r, _ := e.record()
	if err != nil || r.Subject != subject || r.Seq != p.seq {
		return bus.Record{}, fmt.Errorf("%s: %s has changed since the file was opened; %w",
			c.file.Name(), subject, ErrDamaged)
	}
	r.Data = bytes.Clone(r.Data)
	return r, nil
}
