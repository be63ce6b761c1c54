package archive

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"io"
)

// worthwhile is the size from which an entry is not compressed. Records are encrypted and do not get
// smaller, but the headers of a small one are larger than the record.
const worthwhile = 16 << 10

// packer makes gzip members. Its buffers serve for all of them.
type packer struct {
	plain, member bytes.Buffer
	fast, none    *gzip.Writer
}

func newPacker() *packer {
	p := new(packer)
	p.fast, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // fails only for unknown levels
	p.none, _ = gzip.NewWriterLevel(nil, gzip.NoCompression)
	return p
}

// pack returns a member that holds what write writes. The bytes are valid until the next call.
func (p *packer) pack(write func(io.Writer) error) ([]byte, error) {
	p.plain.Reset()
	if err := write(&p.plain); err != nil {
		return nil, err
	}
	w := p.none
	if p.plain.Len() < worthwhile {
		w = p.fast
	}
	p.member.Reset()
	w.Reset(&p.member)
	_, err := w.Write(p.plain.Bytes())
	err = errors.Join(err, w.Close())
	return p.member.Bytes(), err
}

// unpacker reads gzip members. Its buffers serve for all of them.
type unpacker struct {
	section *io.SectionReader
	input   *bufio.Reader // never reads beyond a member for gzip, as it is an io.ByteReader
	gzip    gzip.Reader
	plain   bytes.Buffer
}

func newUnpacker() *unpacker { return &unpacker{input: bufio.NewReaderSize(nil, 64<<10)} }

// seek lets next continue with the bytes of file in [from, to).
func (u *unpacker) seek(file io.ReaderAt, from, to int64) {
	u.section = io.NewSectionReader(file, from, to-from)
	u.input.Reset(u.section)
}

// offset returns how many bytes were read since seek.
func (u *unpacker) offset() int64 {
	read, _ := u.section.Seek(0, io.SeekCurrent) // never fails
	return read - int64(u.input.Buffered())
}

// next returns the next entry. Its data is valid until the next call. The error is io.EOF at the end of
// a complete archive, and io.ErrUnexpectedEOF if the file ends before. With any other error, the
// entry's name may be known, for the message.
func (u *unpacker) next() (entry, error) {
	if err := u.gzip.Reset(u.input); err == io.EOF {
		return entry{}, io.ErrUnexpectedEOF
	} else if err != nil {
		return entry{}, err
	}
	u.gzip.Multistream(false)
	u.plain.Reset()
	n, err := u.plain.ReadFrom(io.LimitReader(&u.gzip, maxMember+1))
	if n > maxMember {
		err = errors.New("the decompressed entry exceeds the maximum record size")
	}
	if err == nil && isEnd(u.plain.Bytes()) {
		return entry{}, u.nothingMore()
	}
	e, malformed := parseEntry(u.plain.Bytes())
	return e, cmp.Or(err, malformed)
}

// nothingMore returns io.EOF unless the file goes on.
func (u *unpacker) nothingMore() error {
	_, err := u.input.ReadByte()
	if err == nil {
		err = errors.New("unexpected data after the end of the archive")
	}
	return err
}
