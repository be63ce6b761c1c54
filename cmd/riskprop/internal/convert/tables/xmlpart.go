package tables

import (
	"encoding/xml"
	"io"
	"strings"
	"unicode/utf8"

	"riskprop/party/ledger/tabular"
)

// xmlPart streams one of a workbook's XML files in bounded memory. Since [xml.Decoder] allocates
// for every token, xmlPart reads simple tokens itself if they are completely buffered. The decoder
// reads all others, including invalid input. It also reads every line break, to number its errors.
type xmlPart struct {
	io.LimitedReader // XML input; nextElement resets the read limit

	buffer       [4096]byte
	unread       string // buffered input
	offset, size int    // number of bytes buffered so far, and in the file
	depth        int
	decoder      *xml.Decoder // reads from ReadByte
	decoding     bool         // the decoder may hold a byte of lookahead, or a pending end tag
	closing      bool         // scanSimple has read a self-closing tag, whose end tag is pending

	// The current token is a start tag, an end tag, character data, or something to ignore.
	step int        // change in depth: 1 for a start tag, -1 for an end tag
	name string     // local name of a start tag
	attr []xml.Attr // attributes of a start tag; the next token overwrites them
	text string     // character data
}

func (p *xmlPart) progress() (done, all int) { return p.offset, p.size }

func (p *xmlPart) nextToken() error {
	err := p.scan()
	p.depth += p.step
	switch {
	case p.N <= 0:
		return tabular.ErrLong
	case err != nil && (err != io.EOF || p.depth != 0):
		return damaged(err)
	}
	return err
}

// nextElement advances to the next start tag at any depth. It resets the read limit, so that up to
// tabular.MaxRow bytes can be read before the next call.
func (p *xmlPart) nextElement() error {
	p.N = tabular.MaxRow
	for {
		if err := p.nextToken(); p.step > 0 || err != nil {
			return err
		}
	}
}

// ReadByte implements [io.ByteReader], so that the decoder adds no buffer of its own.
func (p *xmlPart) ReadByte() (c byte, err error) {
	if p.unread == "" {
		n, err := io.ReadAtLeast(p, p.buffer[:], 1) // package zip repeats any error that this drops
		if err != nil {
			return 0, err
		}
		p.unread, p.offset = string(p.buffer[:n]), p.offset+n
	}
	c, p.unread = p.unread[0], p.unread[1:]
	return c, nil
}

// scan reads the next token.
func (p *xmlPart) scan() error {
	unread := p.unread
	if !p.decoding && p.scanSimple() {
		return nil
	}
	p.unread, p.step, p.name, p.text = unread, 0, "", ""
	token, err := p.decoder.RawToken()
	switch token := token.(type) {
	case xml.StartElement:
		p.step, p.name, p.attr = 1, token.Name.Local, token.Attr
	case xml.EndElement:
		p.step = -1
	case xml.CharData:
		p.text = string(token)
	}
	p.decoding = p.step >= 0
	return err
}

// scanSimple reads text that needs no unescaping, or a tag of the form </a>, <a b="text"> or
// <a b="text"/>. It reports false for any other input, of which it may have consumed a part.
func (p *xmlPart) scanSimple() bool {
	p.step, p.name, p.attr, p.text = -1, "", p.attr[:0], ""
	switch {
	case p.closing:
		p.closing = false
		return true
	case p.skip("</"):
		return p.localName() != "" && p.skip(">")
	case !p.skip("<"):
		p.step, p.text = 0, p.plainText()
		return strings.HasPrefix(p.unread, "<")
	}
	p.step, p.name = 1, p.localName()
	valid := p.name != ""
	for valid && p.skip(" ") {
		key, opened, value := p.localName(), p.skip(`="`), p.plainText()
		p.attr = append(p.attr, xml.Attr{Name: xml.Name{Local: key}, Value: value})
		valid = key != "" && opened && p.skip(`"`)
	}
	p.closing = valid && p.skip("/>")
	return p.closing || (valid && p.skip(">"))
}

func (p *xmlPart) skip(prefix string) (found bool) {
	p.unread, found = strings.CutPrefix(p.unread, prefix)
	return found
}

// plainText reads up to the first character that may be markup, a line break or invalid.
func (p *xmlPart) plainText() (text string) {
	for i, r := range p.unread {
		if r < ' ' || r >= utf8.RuneError || r == '<' || r == '>' || r == '&' || r == '"' {
			text, p.unread = p.unread[:i], p.unread[i:]
			break
		}
	}
	return text
}

// localName reads a name of ASCII letters and digits, and drops its prefix. It returns "" on
// failure.
func (p *xmlPart) localName() (name string) {
	start := 0
	for i, c := range []byte(p.unread) {
		isLetter, isDigit := c|' ' >= 'a' && c|' ' <= 'z', c >= '0' && c <= '9'
		if c == ':' && start == 0 && i > 0 {
			start = i + 1
		} else if !isLetter && (!isDigit || i == start) {
			name, p.unread = p.unread[start:i], p.unread[i:]
			break
		}
	}
	return name
}
