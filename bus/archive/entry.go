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

// Directories in the tar archive that hold the records.
const (
	headsFolder = "log"
	partsFolder = "parts"
)

const blockSize = 512 // tar block size in bytes

// entry is one file in the tar archive: a document or a record.
type entry struct {
	name string
	time time.Time // modification time; zero if unknown
	data []byte
}

// fromRecord converts r to a tar entry.
func fromRecord(r bus.Record) entry {
	if r.Seq == 0 {
		return entry{name: partsFolder + "/" + r.Subject, data: r.Data}
	}
	return entry{name: fmt.Sprintf("%s/%012d/%s", headsFolder, r.Seq, r.Subject), time: r.Time, data: r.Data}
}

// record converts e to a record and reports whether e's name has the form used for records.
func (e entry) record() (bus.Record, bool) {
	folder, subject := path.Split(e.name)
	r := bus.Record{Subject: subject, Data: e.data}
	if number, head := strings.CutPrefix(folder, headsFolder+"/"); head {
		// An invalid number is caught by the name comparison below.
		r.Seq, _ = strconv.ParseUint(strings.TrimSuffix(number, "/"), 10, 64)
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

// writeEnd writes the tar end-of-archive marker.
func writeEnd(w io.Writer) error { return tar.NewWriter(w).Close() }

// isEnd reports whether the decompressed bytes in plain are the tar end-of-archive marker.
func isEnd(plain []byte) bool { return len(plain) == 2*blockSize && isZero(plain) }

func isZero(b []byte) bool { return len(bytes.Trim(b, "\x00")) == 0 }

// parseEntry parses a tar entry written by entry.write. The returned entry's data shares memory
// with the input.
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
	if len(data)%blockSize != 0 || padding < 0 || padding >= blockSize || !isZero(data[header.Size:]) {
		return e, errors.New("the entry's size does not match its header")
	}
	e.data = data[:header.Size]
	return e, nil
}
