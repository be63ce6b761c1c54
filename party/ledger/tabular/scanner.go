package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

var errBlank = errors.New("over 8 MB of consecutive rows are empty: remove them")

var errWide = fmt.Errorf("the row has more than %d fields: is this the right file, and does it have line breaks?",
	MaxColumns)

// scanner splits delimited text into records. Unlike encoding/csv, it bounds the size of a record,
// and backtracks when a quote turns out not to open a field.
type scanner struct {
	lines
	escapes
	delimiter string
	width     int // number of header fields; 0 until the header is read
	cells     []string
	wasted    int // bytes scanned in failed searches for a record's end; reduced after each row
	breaks    int // number of line breaks seen inside records
	lastRow   int // row number that a spreadsheet would show for the latest record
	notes     *notes
}

// detect chooses the delimiter. It consumes leading blank lines, database client output and any
// "sep=" line.
func (s *scanner) detect(o Options) rune {
	first, ok := s.peek(0)
	for size := 0; ok && size < maxBlank; first, ok = s.peek(0) {
		// Skip database client output, since an echoed query could be mistaken for the header.
		if strings.Trim(first, " ,;\t|") != "" && !clientOutput.MatchString(first) {
			break
		}
		size += len(first) + 1
		s.drop(1)
	}
	candidates := []rune(",;\t|\x01~")
	if hint := strings.Trim(first, `" `); len(hint) > 4 && strings.EqualFold(hint[:4], "sep=") {
		if c, size := utf8.DecodeRuneInString(hint[4:]); c != '"' && strings.Trim(hint[4+size:], "\",;\t") == "" {
			candidates = []rune{c}
			s.drop(1)
		}
	}
	if o.Delimiter != 0 {
		candidates = []rune{o.Delimiter}
	}
	best, most := candidates[0], 0
	mostRecords := 0
	for _, c := range candidates {
		s.delimiter = string(c)
		sample := s.sample()
		width, records := commonWidth(sample)
		score := width * records
		// Tildes also occur in payment descriptions, so '~' must fit more records than the other
		// delimiters do.
		if c == '~' && records <= mostRecords {
			score = 0
		}
		mostRecords = max(mostRecords, records)
		if at := findHeader(sample, o); at >= 0 && len(sample[at].Cells) > 1 {
			score += maxTitles * MaxColumns
		}
		// On a tie, prefer another delimiter to the comma, which also occurs inside numbers.
		if score > most || (score == most && score > 0 && best == ',') {
			best, most = c, score
		}
	}
	s.delimiter = string(best)
	return best
}

// sample returns the first records without consuming them.
func (s *scanner) sample() []Record {
	defer func(n *notes) {
		s.notes = n
		s.wasted = 0
	}(s.notes)
	s.notes = new(notes)
	var sample []Record
	for at, size := 0, 0; len(sample) < maxTitles && size < maxAhead; {
		if _, ok := s.peek(at); !ok {
			break
		}
		record, n := s.record(at)
		if record.err != nil || !isEmpty(record.Cells) {
			sample = append(sample, record.clone())
		}
		for size += record.size(); n > 0; at, n = at+1, n-1 {
			size += 16 + len(s.ahead[s.head+at])
		}
	}
	return sample
}

// next consumes and returns the next record that is not empty.
func (s *scanner) next() (Record, error) {
	for size := 0; size < maxBlank; {
		line, ok := s.peek(0)
		if !ok {
			return Record{Line: s.consumed + 1}, s.err
		}
		size += len(line) + 1
		if strings.TrimLeft(line, s.delimiter) == "" {
			s.drop(1)
			continue
		}
		record, n := s.record(0)
		s.drop(n)
		s.breaks += n - 1
		if record.err == errWide {
			return record, errWide
		}
		s.wasted = max(0, s.wasted-8*len(line))
		if s.wasted > maxBlank {
			return record, errOpenQuote
		}
		if record.err != nil || !isEmpty(record.Cells) {
			s.lastRow = s.consumed - s.breaks
			return record, nil
		}
		// This empty row needed a full parse, which is slow, so charge extra against maxBlank.
		size += 4*n + 2*len(line)
	}
	return Record{Line: s.consumed}, errBlank
}

// record parses the record starting at s.peek(at), and trims its cells. It also returns the
// number of lines that the record spans.
func (s *scanner) record(at int) (Record, int) {
	r, n := s.parse(at)
	if r.sawEscape && len(s.possible) > 1 {
		s.narrow(at)
		r, n = s.parse(at)
		if s.byRow {
			s.allow(literal, allEscapes, quoteEscapes)
		}
	}
	if len(r.Cells) > MaxColumns {
		return Record{Line: r.Line, err: errWide}, n
	}
	line, _ := s.peek(at)
	r.clean(n == 1 && CheckText(line) == nil && !strings.Contains(line, "\u00a0"))
	return r, n
}

// parse splits the record starting at s.peek(at) into cells, using the current dialect.
func (s *scanner) parse(at int) (Record, int) {
	s.sawEscape = false
	line, _ := s.masked(at)
	r, n := Record{Line: s.consumed + at + 1}, 1
	r.Cells, r.stray = split(s.cells[:0], line, s.delimiter, false)
	if r.stray != nil || strings.HasSuffix(line, "\r") {
		n = s.repair(&r, at)
	}
	s.cells = r.Cells
	r.sawEscape = s.sawEscape
	if !r.sawEscape {
		return r, n
	}
	for i, cell := range r.Cells {
		if strings.Contains(cell, "\r") {
			r.Cells[i] = s.unmask.Replace(cell)
		}
	}
	return r, n
}

// clean trims and unescapes the cells of r, and records those that are not text. If isText is set,
// all cells pass CheckText and have no no-break space.
func (r *Record) clean(isText bool) {
	for i, cell := range r.Cells {
		// Skip cells that need no trimming or unescaping. As int8, bytes outside ASCII are negative.
		if cell == "" || (int8(cell[0]) > '\'' && int8(cell[len(cell)-1]) > '"' && (isText || isPlain(cell))) {
			continue
		}
		cell = trim(cell)
		if CheckText(cell) != nil {
			r.notText = append(r.notText, i)
		}
		r.Cells[i] = Unescape(cell)
	}
}

// isPlain reports whether text is ASCII without a NUL.
func isPlain(text string) bool { return isASCII(text) && strings.IndexByte(text, 0) < 0 }

// repair reparses r when its first line, s.peek(at), has stray quotes or ends in an escaped line
// break. It first tries to read a multi-line record. Failing that, it rereads the line, allowing
// undoubled quotes inside quoted fields. It returns the number of lines in the record.
func (s *scanner) repair(r *Record, at int) int {
	if lines := s.continuedLines(at); len(lines) > 1 {
		text := strings.Join(lines, "\n")
		cells, stray := split(nil, text, s.delimiter, false)
		broken := slices.ContainsFunc(stray, func(i int) bool {
			return strings.Count(cells[i], "\n") > strings.Count(cells[i], "\r\n")
		})
		if !broken && len(cells) >= s.width {
			width := cmp.Or(s.width, len(cells))
			switch wide, alike := spansRows(lines, s.delimiter, width); {
			// An escaped line break has joined separate rows. checkWidth will report the extra
			// fields.
			case r.stray == nil && len(cells) > width:
			case alike:
				r.err = fmt.Errorf("a quote opens here and closes on line %d, enclosing lines that look like rows: "+
					"remove the stray quotes or, if it is one value, its line breaks", r.Line+len(lines)-1)
			case wide:
				s.notes.add(noteMultiline, r.Line)
			}
			r.Cells, r.stray = cells, stray
			return len(lines)
		}
		s.wasted += len(text) + 16*len(lines)
	}
	line, _ := s.masked(at)
	if cells, stray := split(nil, line, s.delimiter, true); len(r.Cells) > s.width && len(cells) >= s.width {
		r.Cells, r.stray = cells, stray
	}
	return 1
}

// continuedLines returns the lines of the record starting at s.peek(at), following quoted and
// escaped line breaks. It returns nil if the record is malformed, unterminated or too long.
func (s *scanner) continuedLines(at int) (lines []string) {
	const maxEscapedBreaks = 1000
	open, size := false, 0
	for n := 0; size <= MaxRow; n++ {
		line, ok := s.masked(at + n)
		size += len(line) + 8
		if ok {
			open, ok = endsOpen(line, s.delimiter, open)
		}
		if !ok || (!open && n == maxEscapedBreaks && strings.HasSuffix(line, "\r")) {
			break
		}
		lines = append(lines, line)
		if !open && !strings.HasSuffix(line, "\r") {
			return lines
		}
	}
	s.wasted += size
	return nil
}

// endsOpen reports whether line ends inside a quoted field. The open parameter says whether line
// begins inside one. The ok result is false if a field continues after its closing quote.
func endsOpen(line, delimiter string, open bool) (stillOpen, ok bool) {
	for more := true; more; open = false {
		if !open {
			line, open = cutQuote(line, delimiter)
		}
		if open {
			end := closingQuote(line)
			if end < 0 {
				return true, true
			}
			line = line[end+1:]
			if !atBoundary(line, delimiter) {
				return false, false
			}
		}
		_, line, more = strings.Cut(line, delimiter)
	}
	return false, true
}

// split appends the fields of text to cells, and returns the indexes of fields with stray quotes. A
// malformed quoted field ends at the next delimiter or, if lazy is set, at the next quote followed
// by a delimiter.
func split(cells []string, text, delimiter string, lazy bool) (_ []string, stray []int) {
	if len(delimiter) == 1 && strings.IndexByte(text, '"') < 0 {
		return splitUnquoted(cells, text, delimiter[0]), nil
	}
	for more := true; more && len(cells) <= MaxColumns; {
		from := 0 // offset at which to start searching for the delimiter
		if inner, quoted := cutQuote(text, delimiter); quoted {
			if end := closingQuote(inner); end >= 0 && atBoundary(inner[end+1:], delimiter) {
				cells = append(cells, strings.ReplaceAll(inner[:end], `""`, `"`))
				_, text, more = strings.Cut(inner[end+1:], delimiter)
				continue
			}
			if lazy {
				if end := strings.Index(inner, `"`+delimiter); end >= 0 {
					from = len(text) - len(inner) + end
				} else {
					lazy = false // the rest of the line has no quote before a delimiter
					if strings.HasSuffix(inner, `"`) {
						from = len(text)
					}
				}
			}
		}
		tail, rest, found := strings.Cut(text[from:], delimiter)
		cell := text[:from+len(tail)]
		text, more = rest, found
		if strings.Contains(cell, `"`) {
			stray = append(stray, len(cells))
		}
		cells = append(cells, cell)
	}
	return cells, stray
}

// splitUnquoted is the fast path of split.
func splitUnquoted(cells []string, text string, delimiter byte) []string {
	for len(cells) <= MaxColumns {
		end := strings.IndexByte(text, delimiter)
		if end < 0 {
			return append(cells, text)
		}
		cells = append(cells, text[:end])
		text = text[end+1:]
	}
	return cells
}

// cutQuote removes the opening quote of a field. It also accepts the form ="0012", which exports
// use to stop spreadsheets from dropping leading zeros.
func cutQuote(text, delimiter string) (inner string, quoted bool) {
	inner, quoted = strings.CutPrefix(strings.TrimPrefix(skipSpace(text, delimiter), "="), `"`)
	if quoted {
		return inner, true
	}
	return text, false
}

// closingQuote returns the index of the first quote that is not doubled, or -1.
func closingQuote(text string) int {
	for at := 0; ; at += 2 {
		i := strings.IndexByte(text[at:], '"')
		if i < 0 {
			return -1
		}
		at += i
		if !strings.HasPrefix(text[at:], `""`) {
			return at
		}
	}
}

func atBoundary(text, delimiter string) bool {
	text = skipSpace(text, delimiter)
	return text == "" || strings.HasPrefix(text, delimiter)
}

func skipSpace(text, delimiter string) string {
	for text != "" && (text[0] == ' ' || text[0] == '\t') && text[0] != delimiter[0] {
		text = text[1:]
	}
	return text
}

// spansRows checks whether two stray quotes have joined separate rows into one record. It sets wide
// if at least two lines have width or more fields. It sets alike if two such lines also have digits
// in mostly the same fields, which is unlikely in prose.
func spansRows(lines []string, delimiter string, width int) (wide, alike bool) {
	var first []string
	for _, line := range lines {
		cells, _ := split(nil, line, delimiter, false)
		if len(cells) < width {
			continue
		}
		if first == nil {
			first = cells
			continue
		}
		same, different := 0, 0
		for i, cell := range cells[:width] {
			switch a, b := strings.ContainsAny(first[i], digits), strings.ContainsAny(cell, digits); {
			case cell == "" || first[i] == "" || strings.Contains(first[i], `"`):
			case a != b:
				different++
			case a:
				same++
			}
		}
		wide = true
		if different == 0 || same > different {
			return true, true
		}
	}
	return wide, false
}
