package tabular

import (
	"cmp"
	"io"
	"regexp"
	"slices"
	"strings"
)

// dialect determines how backslashes in a file are interpreted.
type dialect uint8

const (
	literal      dialect = iota
	quoteEscapes         // a backslash escapes a quote or a backslash, as in Spark
	// allEscapes also lets a backslash escape the delimiter or a line break, as in Snowflake,
	// Redshift and MySQL.
	allEscapes
)

// escapes holds the state with which a scanner detects how a file uses backslashes. A row with a
// possible escape is parsed in each candidate dialect, and only the best-fitting dialects are kept.
type escapes struct {
	dialect    dialect   // current dialect, normally possible[0]
	possible   []dialect // remaining candidates; shared with each Fork, so never modified in place
	rowWidth   int       // expected number of fields per row
	escapeLine int       // first line that ruled out the literal dialect, or 0
	byRow      bool      // detect the dialect separately for each row; see Options.Reopen
	sawEscape  bool      // the current record may contain an escape

	masks   [allEscapes + 1]*strings.Replacer
	unmask  *strings.Replacer
	options Options
}

// windowsPath matches a backslash that looks like a Windows path separator rather than an escape in
// a database export.
var windowsPath = regexp.MustCompile(`\b[A-Z]:\\([^\\"]|$)|[^\\]\\[^\WNnrt0]`)

// allowEscapes starts dialect detection with all dialects as candidates. The delimiter must already
// be set.
func (s *scanner) allowEscapes(o Options) {
	s.options = o
	s.byRow = o.Reopen == nil
	// Lines never contain a CR, so it can serve as a marker for escaped characters.
	s.masks[quoteEscapes] = strings.NewReplacer(`\\`, "\rb", `\"`, "\rq")
	s.masks[allEscapes] = strings.NewReplacer(`\\`, "\rb", `\"`, "\rq", `\`+s.delimiter, "\rd")
	s.unmask = strings.NewReplacer("\rb", `\`, "\rq", `"`, "\rd", s.delimiter, "\r\n", "\n", "\r", `\`)

	s.rowWidth = s.likelyWidth()
	s.allow(literal, allEscapes, quoteEscapes)
}

func (s *scanner) allow(possible ...dialect) { s.dialect, s.possible = possible[0], possible }

// likelyWidth estimates the number of fields per row from the first rows, preferring rows without
// escapes.
func (s *scanner) likelyWidth() int {
	first, _ := s.peek(0)
	plain := s.sample()
	width, rows := commonWidth(plain)
	uniform := rows > 0 && rows == len(plain)
	unescaped := uniform && !strings.Contains(first, `\`+s.delimiter) && plain[0].stray == nil
	if unescaped || (uniform && windowsPath.MatchString(first)) {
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

// mayMoveFields reports whether the field boundaries in line may depend on the dialect.
func (s *scanner) mayMoveFields(line string) bool {
	return strings.Contains(line, `\"`) || (slices.Contains(s.possible, allEscapes) &&
		(strings.Contains(line, `\`+s.delimiter) || strings.HasSuffix(line, `\`)))
}

// masked is like peek, but replaces escape sequences with markers that split treats as text. An
// escaped line break becomes a trailing CR.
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

// narrow reduces s.possible to the dialects that best fit the record starting at s.peek(at). If it
// is still unclear whether backslashes are escapes, and Options.Reopen is set, narrow searches the
// whole input for an unambiguous row.
func (s *scanner) narrow(at int) {
	defer func(n *notes) { s.notes = n }(s.notes)
	s.notes = new(notes)
	var fits [allEscapes + 1]int
	for _, s.dialect = range s.possible {
		fits[s.dialect] = s.fit(at)
	}
	best := slices.Max(fits[:])
	s.allow(slices.DeleteFunc(slices.Clone(s.possible), func(d dialect) bool { return fits[d] < best })...)
	if s.dialect != literal && s.escapeLine == 0 {
		s.escapeLine = s.consumed + at + 1
	}
	if r, _ := s.parse(at); r.sawEscape && s.undecided() && s.options.Reopen != nil {
		s.searchDialect()
	}
}

func (s *scanner) undecided() bool { return s.dialect == literal && len(s.possible) > 1 }

// fit scores how well the current dialect parses the record starting at s.peek(at); higher is
// better. A record that is malformed or has the wrong number of fields scores 0. Other records
// normally earn 2 points per line, and lose 1 point if they have stray quotes. The last of several
// lines earns nothing if it is blank, a comment or a footer.
func (s *scanner) fit(at int) int {
	r, n := s.parse(at)
	first, _ := s.peek(at)
	last, _ := s.peek(at + n - 1)
	unlikely := s.dialect == allEscapes && s.escapeLine == 0 && windowsPath.MatchString(first)
	switch {
	case r.err != nil, len(r.Cells) != s.rowWidth && len(r.Cells) != s.width, unlikely && n > 1:
		return 0
	case unlikely: // probably a Windows path, so this dialect is a last resort
		return 1
	case n > 1 && (trim(last) == "" || last[0] == '#' || footer.MatchString(last) || clientOutput.MatchString(last)):
		n--
	}
	if r.stray != nil {
		return 2*n - 1
	}
	return 2 * n
}

// searchDialect reopens the input and scans it until a row shows whether backslashes are escapes.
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
