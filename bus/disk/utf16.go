package disk

import (
	"bytes"

	"golang.org/x/text/encoding/unicode"
)

// DecodeUTF16 converts to UTF-8 the text that Windows PowerShell writes in UTF-16. Its > operator
// starts a file with a byte order mark, which the result keeps. Its >> operator appends lines
// without a mark, whatever the encoding of the file. All other data are returned unchanged.
func DecodeUTF16(data []byte) []byte {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")): // UTF-32
		return data
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return decode(data, unicode.LittleEndian)
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return decode(data, unicode.BigEndian)
	}
	const lineEnd = "\r\x00\n\x00"
	var text []byte
	for rest := data; ; {
		zero := bytes.IndexByte(rest, 0)
		if zero < 0 && text == nil {
			return data
		} else if zero < 0 {
			return append(text, rest...)
		}
		// An appended line follows a line break. Its second byte is zero if it starts with an ASCII
		// or Latin-1 character.
		start := bytes.LastIndexByte(rest[:zero], '\n') + 1
		length := bytes.Index(rest[start:], []byte(lineEnd))
		isFirstLine := start == 0 && text == nil
		if isFirstLine || zero != start+1 || length < 0 || length%2 != 0 {
			return data
		}
		end := start + length + len(lineEnd)
		text = append(text, rest[:start]...)
		text = append(text, decode(rest[start:end], unicode.LittleEndian)...)
		rest = rest[end:]
	}
}

func decode(data []byte, order unicode.Endianness) []byte {
	text, _ := unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder().Bytes(data) // invalid input becomes U+FFFD
	return text
}
