package archive

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"io"
)

// compressLimit is the size at or above which an entry is stored uncompressed. Encrypted records do
// not compress, but tar headers do, and they can make up most of a small entry.
const compressLimit = 16 << 10

// packer encodes gzip members (self-contained gzip streams), reusing its buffers between calls.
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

// pack calls write and returns its output as a gzip member. The result is valid until the next call
// to pack.
func (p *packer) pack(write func(io.Writer) error) ([]byte, error) {
	p.plain.Reset()
	if err := write(&p.plain); err != nil {
		return nil, err
	}
	w := p.none
	if p.plain.Len() < compressLimit {
		w = p.fast
	}
	p.member.Reset()
	w.Reset(&p.member)
	_, err := w.Write(p.plain.Bytes())
	err = errors.Join(err, w.Close())
	return p.member.Bytes(), err
}

// unpacker reads gzip members one at a time, reusing its buffers between calls.
type unpacker struct {
	section *io.SectionReader
	input   *bufio.Reader // implements io.ByteReader, so gzip does not read past the end of a member
	gzip    gzip.Reader
	plain   bytes.Buffer
}

func newUnpacker() *unpacker { return &unpacker{input: bufio.NewReaderSize(nil, 64<<10)} }

// seek sets the unpacker's input to the byte range [from, to) of file.
func (u *unpacker) seek(file io.ReaderAt, from, to int64) {
	u.section = io.NewSectionReader(file, from, to-from)
	u.input.Reset(u.section)
}

// offset returns the number of input bytes consumed since the last seek.
func (u *unpacker) offset() int64 {
	read, _ := u.section.Seek(0, io.SeekCurrent) // querying the current position cannot fail
	return read - int64(u.input.Buffered())
}

// next returns the next entry, whose data is valid until the next call. It returns io.EOF at the
// end of a complete archive, and io.ErrUnexpectedEOF if the file is truncated. On other errors, the
// entry's name is set if known, for use in error messages.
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
		return entry{}, u.expectEOF()
	}
	e, malformed := parseEntry(u.plain.Bytes())
	return e, cmp.Or(err, malformed)
}

// expectEOF returns io.EOF if the input is exhausted, and a different error otherwise.
func (u *unpacker) expectEOF() error {
	_, err := u.input.ReadByte()
	if err == nil {
		err = errors.New("unexpected data after the end of the archive")
	}
	return err
}
