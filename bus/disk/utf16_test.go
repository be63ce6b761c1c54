package disk

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func encodeUTF16(order binary.AppendByteOrder, text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, unit)
	}
	return string(data)
}

func TestDecodeUTF16(t *testing.T) {
	little := func(text string) string { return encodeUTF16(binary.LittleEndian, text) }
	const line = "é,上,😀\r\n" // 上 contains the byte of a line feed
	for data, want := range map[string]string{
		little("\ufeff" + line):                       "\ufeff" + line,
		encodeUTF16(binary.BigEndian, "\ufeff"+line):  "\ufeff" + line,
		"ä\n" + little(line+line):                     "ä\n" + line + line,
		"a\r\n" + little(line) + "b\n" + little(line): "a\r\n" + line + "b\n" + line,
		"a\n" + little(line) + "b":                    "a\n" + line + "b",
	} {
		if got := DecodeUTF16([]byte(data)); string(got) != want {
			t.Errorf("%q: got %q, want %q", data, got, want)
		}
	}
	for name, data := range map[string]string{
		"empty":                      "",
		"UTF-8":                      "\ufeff" + line,
		"Windows-1252":               "esp\xe8ces\n",
		"UTF-32":                     "\xff\xfe\x00\x00a\x00\x00\x00",
		"no mark":                    little(line + line),
		"padding":                    "id\na\x00\x00\x00\n",
		"appended to an open line":   "id\nab" + little(line),
		"appended without an ending": "id\n" + little(line+"a"),
	} {
		if got := DecodeUTF16([]byte(data)); string(got) != data {
			t.Errorf("%s: changed to %q", name, got)
		}
	}
}

func FuzzDecodeUTF16(f *testing.F) {
	f.Add("espèces 上")
	f.Fuzz(func(t *testing.T, text string) {
		data := []byte(text)
		if got := DecodeUTF16(data); string(data) != text || (!bytes.Equal(got, data) && len(got) == 0) {
			t.Errorf("%q gives %q, and is now %q", text, got, data)
		}
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\r\n\u0a00\u0d00") {
			return
		}
		line := "x" + text + "\r\n"
		if got := DecodeUTF16([]byte("id\n" + encodeUTF16(binary.LittleEndian, line))); string(got) != "id\n"+line {
			t.Errorf("the appended line %q gives %q", line, got)
		}
	})
}
