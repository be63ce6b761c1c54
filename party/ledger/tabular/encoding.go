package tabular

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// CheckEncoding returns an error unless name is empty or the WHATWG or IANA name of an encoding,
// such as utf-16le, windows-1250, cp1251, cp850, latin1 or shift_jis.
func CheckEncoding(name string) error {
	_, err := lookupEncoding(name)
	return err
}

func lookupEncoding(name string) (encoding.Encoding, error) {
	if name == "" {
		return unicode.UTF8, nil
	}
	if e, err := htmlindex.Get(name); err == nil && e != encoding.Replacement {
		return e, nil
	}
	if e, err := ianaindex.IANA.Encoding(name); err == nil && e != nil {
		return e, nil
	}
	return nil, fmt.Errorf("unknown encoding %.40q: use a name such as utf-8, utf-16le or windows-1252", name)
}

// decode converts text to UTF-8. A byte order mark, or zero bytes typical of UTF-16, overrides the
// named encoding. UTF-8 input is passed through without validation.
func decode(text io.Reader, name string) (io.Reader, error) {
	e, err := lookupEncoding(name)
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewReader(text)
	start, err := buffered.Peek(512)
	if err != nil && err != io.EOF {
		return nil, err
	}
	// Count zero bytes at even and odd offsets. In ASCII text encoded as UTF-16, every other byte
	// is zero.
	var zeros [2]int
	for i, c := range start {
		if c == 0 {
			zeros[i%2]++
		}
	}
	has := func(mark string) bool { return bytes.HasPrefix(start, []byte(mark)) }
	switch {
	case has("\ufeff"):
		e = unicode.UTF8
	case has("\xff\xfe\x00\x00"), has("\x00\x00\xfe\xff"):
		e = utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case has("\xff\xfe"), zeros[1] > 4*zeros[0]+len(start)/8:
		e = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case has("\xfe\xff"), zeros[0] > 4*zeros[1]+len(start)/8:
		e = unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	if e == unicode.UTF8 {
		return buffered, nil
	}
	return e.NewDecoder().Reader(buffered), nil
}

// isWestern reports whether text, which was decoded as Windows-1252, looks like a Western European
// language. Non-Latin scripts decoded that way come out as long runs of accented letters.
func isWestern(text string) bool {
	run := 0
	for _, c := range text {
		run++
		if c < utf8.RuneSelf {
			run = 0
		}
		if run > 3 {
			return false
		}
	}
	return !strings.ContainsRune(text, utf8.RuneError)
}
