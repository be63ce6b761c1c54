package archive

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"
	"time"

	"riskprop/bus"
)

// The folders of the records in the tar archive.
const (
	headsFolder = "log"
	partsFolder = "parts"
)

const block = 512 // of a tar archive

// entry is an entry of the tar archive.
type entry struct {
	name string
	time time.Time // zero if not known
	data []byte
}

// fromRecord returns the entry for r.
func fromRecord(r bus.Record) entry {
	if r.Seq == 0 {
		return entry{name: partsFolder + "/" + r.Subject, data: r.Data}
	}
	return entry{name: fmt.Sprintf("%s/%012d/%s", headsFolder, r.Seq, r.Subject), time: r.Time, data: r.Data}
}

// record returns the record that e holds. The second result is false if e has no record's name.
func (e entry) record() (bus.Record, bool) {
	folder, subject := path.Split(e.name)
	r := bus.Record{Subject: subject, Data: e.data}
	if number, head := strings.CutPrefix(folder, headsFolder+"/"); head {
		r.Seq, _ = strconv.ParseUint(strings.TrimSuffix(number, "/"), 10, 64) // if this fails, the names differ
		r.Time = e.time
	}
	return r, fromRecord(r).name == e.name
}

// write writes e with its headers and padding.
func (e entry) write(w io.Writer) error {
	t := tar.NewWriter(w)
	header := tar.Header{Name: e.name, Size: int64(len(e.data)), Mode: 0o644, ModTime: e.time, Format: tar.FormatPAX}
	if err := t.WriteHeader(&header); err != nil {
		return err
	}
	if _, err := t.Write(e.data); err != nil {
		return err
	}
	return t.Flush()
}

// writeEnd writes the end of a tar archive.
func writeEnd(w io.Writer) error { return tar.NewWriter(w).Close() }

// isEnd reports whether plain is what writeEnd writes.
func isEnd(plain []byte) bool { return len(plain) == 2*block && isZero(plain) }

func isZero(b []byte) bool { return len(bytes.Trim(b, "\x00")) == 0 }

// parseEntry is the reverse of write. The entry's data is a part of plain.
func parseEntry(plain []byte) (entry, error) {
	in := bytes.NewReader(plain)
	header, err := tar.NewReader(in).Next()
	if err != nil {
		return entry{}, errors.New("invalid tar entry")
	}
	e := entry{name: header.Name, time: header.ModTime.UTC()}
	if e.time.Equal(time.Unix(0, 0)) {
		e.time = time.Time{}
	}
	if year := e.time.Year(); year < 1 || year > 9999 {
		return e, errors.New("timestamp out of range")
	}
	if header.Typeflag != tar.TypeReg {
		return e, errors.New("not a regular file")
	}
	for key := range header.PAXRecords {
		if key != "path" && key != "mtime" {
			return e, fmt.Errorf("unknown key %q in the extended header", key)
		}
	}
	data := plain[len(plain)-in.Len():]
	padding := int64(len(data)) - header.Size
	if len(data)%block != 0 || padding < 0 || padding >= block || !isZero(data[header.Size:]) {
		return e, errors.New("the entry's size does not match its header")
	}
	e.data = data[:header.Size]
	return e, nil
}
