package tabular

import (
	"cmp"
	"io"
	"regexp"
	"slices"
	"strings"
)

// dialect says what a backslash means in a file.
type dialect uint8

const (
	literal      dialect = iota
	quoteEscapes         // it escapes a quote or a backslash, as in Spark
	allEscapes           // also the delimiter or a line break, as in Snowflake, Redshift and MySQL
)

// escapes is what a scanner knows about its dialect. Each row rules out those that it does not fit.
type escapes struct {
	dialect   dialect   // in use: the first of possible
	possible  []dialect // shared with forks
	rowWidth  int       // of a row that fits
	shownLine int       // that has ruled out literal
	byRow     bool      // a row says nothing about the others; see Options.Reopen
	sawEscape bool      // the current record may have one

	masks   [allEscapes + 1]*strings.Replacer
	unmask  *strings.Replacer
	options Options
}

// windowsPath matches a backslash that no unload writes as an escape.
var windowsPath = regexp.MustCompile(`\b[A-Z]:\\([^\\"]|$)|[^\\]\\[^\WNnrt0]`)

// allowEscapes makes all dialects possible, once the delimiter is known.
func (s *scanner) allowEscapes(o Options) {
	s.options = o
	s.byRow = o.Reopen == nil
	// No line has a CR, so it can mark the escaped characters.
	s.masks[quoteEscapes] = strings.NewReplacer(`\\`, "\rb", `\"`, "\rq")
	s.masks[allEscapes] = strings.NewReplacer(`\\`, "\rb", `\"`, "\rq", `\`+s.delimiter, "\rd")
	s.unmask = strings.NewReplacer("\rb", `\`, "\rq", `"`, "\rd", s.delimiter, "\r\n", "\n", "\r", `\`)

	s.rowWidth = s.likelyWidth()
	s.allow(literal, allEscapes, quoteEscapes)
}

func (s *scanner) allow(possible ...dialect) { s.dialect, s.possible = possible[0], possible }

// likelyWidth returns the width of the first rows, if possible from those that have no escape.
func (s *scanner) likelyWidth() int {
	first, _ := s.peek(0)
	plain := s.sample()
	if width, rows := commonWidth(plain); rows > 0 && rows == len(plain) &&
		((!strings.Contains(first, `\`+s.delimiter) && plain[0].stray == nil) || windowsPath.MatchString(first)) {
		return width
	}
	s.allow(allEscapes)
	escaped := s.sample()
	common, _ := commonWidth(escaped)
	certain, _ := commonWidth(slices.DeleteFunc(escaped, func(r Record) bool { return r.sawEscape }))
	return cmp.Or(certain, common)
}

func (s *scanner) mayHaveEscape(line string) bool {
	at := strings.IndexByte(line, '\\')
	return at >= 0 && (strings.Contains(line[at:], `\\`) || s.mayMoveFields(line[at:]))
}

// mayMoveFields reports whether the dialect can change where the fields of a line end.
func (s *scanner) mayMoveFields(line string) bool {
	return strings.Contains(line, `\"`) || (slices.Contains(s.possible, allEscapes) &&
		(strings.Contains(line, `\`+s.delimiter) || strings.HasSuffix(line, `\`)))
}

// masked is like peek, and hides escaped characters from split. A line whose break is escaped ends
// in a CR.
func (s *scanner) masked(at int) (string, bool) {
	line, ok := s.peek(at)
	if !s.mayHaveEscape(line) {
		return line, ok
	}
	s.sawEscape = true
	if s.dialect != literal {
		line = s.masks[s.dialect].Replace(line)
	}
	if s.dialect == allEscapes && strings.HasSuffix(line, `\`) {
		line = line[:len(line)-1] + "\r"
	}
	return line, ok
}

// narrow keeps the dialects that the record at a peeked line fits best. If it is then still open
// whether backslashes are literal, a later row decides.
func (s *scanner) narrow(at int) {
	defer func(n *notes) { s.notes = n }(s.notes)
	s.notes = new(notes)
	var fits [allEscapes + 1]int
	for _, s.dialect = range s.possible {
		fits[s.dialect] = s.fit(at)
	}
	best := slices.Max(fits[:])
	s.allow(slices.DeleteFunc(slices.Clone(s.possible), func(d dialect) bool { return fits[d] < best })...)
	if s.dialect != literal && s.shownLine == 0 {
		s.shownLine = s.consumed + at + 1
	}
	if r, _ := s.parse(at); r.sawEscape && s.undecided() && s.options.Reopen != nil {
		s.searchDialect()
	}
}

func (s *scanner) undecided() bool { return s.dialect == literal && len(s.possible) > 1 }

// fit rates a record in the current dialect: 0 if it is no row, or else 2 for each line, less 1 for
// stray quotes. A last line that would be skipped anyway does not count.
func (s *scanner) fit(at int) int {
	r, n := s.parse(at)
	first, _ := s.peek(at)
	last, _ := s.peek(at + n - 1)
	unlikely := s.dialect == allEscapes && s.shownLine == 0 && windowsPath.MatchString(first)
	switch {
	case r.err != nil, len(r.Cells) != s.rowWidth && len(r.Cells) != s.width, unlikely && n > 1:
		return 0
	case unlikely: // the last resort
		return 1
	case n > 1 && (trim(last) == "" || last[0] == '#' || footer.MatchString(last) || client.MatchString(last)):
		n--
	}
	if r.stray != nil {
		return 2*n - 1
	}
	return 2 * n
}

// searchDialect reads the text a second time, up to a row that shows whether it has escapes.
func (s *scanner) searchDialect() {
	text, err := s.options.Reopen()
	s.options.Reopen = nil
	if err == nil {
		text, err = decode(text, s.options.Encoding)
	}
	second := &scanner{delimiter: s.delimiter, width: s.width, escapes: s.escapes, notes: new(notes)}
	second.in = text
	for err == nil && second.undecided() {
		if line, ok := second.peek(0); ok && !s.mayMoveFields(line) && strings.Count(line, `"`)%2 == 0 {
			second.drop(1)
		} else {
			_, err = second.next()
		}
	}
	s.escapes = second.escapes
	if err == io.EOF {
		s.allow(literal)
	}
}
