package tabular

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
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

// decode converts text from the named encoding to UTF-8, unless a byte order mark names another
// one. UTF-8 is not validated here, since unused columns may hold any bytes; see [CheckText].
func decode(text io.Reader, name string) (io.Reader, error) {
	e, err := lookupEncoding(name)
	if err != nil {
		return nil, err
	}
	if e == unicode.UTF8 { // its decoder would hide invalid bytes by replacing them
		e = encoding.Nop
	}
	buffered := bufio.NewReaderSize(text, 1<<16) // a transform.Reader reads only 4 KB at a time
	return transform.NewReader(buffered, unicode.BOMOverride(e.NewDecoder())), nil
}

// CheckText returns [ErrEncoding] if a cell is invalid UTF-8, or has a NUL, which suggests UTF-16.
func CheckText(cells ...string) error {
	for _, cell := range cells {
		if !utf8.ValidString(cell) || strings.Contains(cell, "\x00") {
			return ErrEncoding
		}
	}
	return nil
}
