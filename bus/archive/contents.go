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

// contents is an open archive file with its documents and an index of its records. Record data
// stays on disk.
type contents struct {
	file      *os.File
	unpacker  *unpacker
	documents []Document
	records   map[string]indexEntry // keyed by subject
	heads     []string              // the subjects of the heads, in order
	end       int64                 // file offset just past the last entry
}

// indexEntry holds a record's sequence number and its byte range [from, to) in the file.
type indexEntry struct {
	seq      uint64 // sequence number of a head; 0 for a part
	from, to int64
}

func newContents(file *os.File) *contents {
	return &contents{file: file, unpacker: newUnpacker(), records: make(map[string]indexEntry)}
}

// lastSeq returns the sequence number of the last head, or 0 if there is none.
func (c *contents) lastSeq() uint64 {
	if len(c.heads) == 0 {
		return 0
	}
	return c.records[c.heads[len(c.heads)-1]].seq
}

// scan reads and indexes the whole file. The callback, if non-nil, is called for every record; the
// record's data is valid only during that call. If the error wraps ErrDamaged, c holds all entries
// that precede the damage.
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
			return c.scanError(e.name, err)
		}
		if isRecord && each != nil {
			if err := each(r); err != nil {
				return err
			}
		}
	}
}

// scanError converts err, a failure to read the next entry, into an error wrapping ErrDamaged. File
// system errors are returned unchanged. name is the entry's name, or empty if unknown.
func (c *contents) scanError(name string, err error) error {
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return err
	}
	if err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%s: incomplete: it ends after head %d of the log; %w",
			c.file.Name(), c.lastSeq(), ErrDamaged)
	}
	where := fmt.Sprintf("entry %d", len(c.documents)+len(c.records)+1)
	if name != "" {
		where += fmt.Sprintf(" (%q)", name)
	}
	return fmt.Errorf("%s: %s: damaged: %v; %w", c.file.Name(), where, err, ErrDamaged)
}

// addDocument validates d and adds it to c. The end argument is the file offset just past d's
// entry.
func (c *contents) addDocument(d Document, end int64) error {
	if len(c.records) > 0 {
		return errors.New("unexpected document after the first record")
	}
	documents := append(c.documents, d)
	if err := checkDocuments(documents); err != nil {
		return err
	}
	c.documents, c.end = documents, end
	return nil
}

// checkRecord checks that r is valid, is not a duplicate and, if it is a head, is in sequence
// order.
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
	case head && r.Seq <= c.lastSeq():
		return fmt.Errorf("head %d (%s) comes after head %d", r.Seq, r.Subject, c.lastSeq())
	}
	return nil
}

// addRecord validates r and adds it to the index. The end argument is the file offset just past r's
// entry.
func (c *contents) addRecord(r bus.Record, end int64) error {
	if err := c.checkRecord(r); err != nil {
		return err
	}
	subject := strings.Clone(r.Subject) // r.Subject may be a substring; avoid retaining the larger string
	c.records[subject] = indexEntry{r.Seq, c.end, end}
	if r.Seq != 0 {
		c.heads = append(c.heads, subject)
	}
	c.end = end
	return nil
}

// read returns the record under subject, or an error that wraps bus.ErrNone.
func (c *contents) read(subject string) (bus.Record, error) {
	p, ok := c.records[subject]
	if !ok {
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
