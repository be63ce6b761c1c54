package tabular

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// payments parses text and formats its rows as "from>to:amount ...". It fails at the first error.
func payments(text io.Reader, o Options) (string, *Reader, error) {
	o.IsHeader = HasColumns("from_id", "to", "amount")
	r, err := NewReader("t", text, o)
	if err != nil {
		return "", nil, err
	}
	from, to, amount := Column(r.Header, "from_id"), Column(r.Header, "to"), Column(r.Header, "amount")
	if o.NoHeader {
		from, to, amount = 0, 1, 2
	}
	if min(from, to, amount) < 0 {
		return "", r, fmt.Errorf("header %q", r.Header)
	}
	r.Use(from, to, amount)
	r.Keys(from, to)
	var rows []string
	for err := r.Next(); err != io.EOF; err = r.Next() {
		if err != nil {
			return "", r, err
		}
		n, err := r.Number(amount)
		if err != nil {
			return "", r, err
		}
		rows = append(rows, fmt.Sprintf("%s>%s:%s", r.Row[from], r.Row[to], n))
	}
	return strings.Join(rows, " "), r, nil
}

const (
	header = "from_id,to,amount,note\n"
	body   = "a1,é2,5,X\na3,a4,6.5,Y\na5,a6,7,Z\n"
	clean  = header + body
)

func edit(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }

func encode(e encoding.Encoding, text string) string {
	encoded, _ := e.NewEncoder().String(text)
	return encoded
}

func TestFormsGiveTheSameRows(t *testing.T) {
	for name, c := range map[string]struct {
		text, note string
		options    Options
	}{
		"clean":              {text: clean},
		"CRLF and BOM":       {text: "\ufeff" + edit("\n", "\r\n") + "\x1a"},
		"CR":                 {text: edit("\n", "\r")},
		"decimal commas":     {text: edit(",", ";", ".", ",")},
		"sep":                {text: "sep=~\n" + edit(",", "~")},
		"given delimiter":    {text: edit(",", "¦"), options: Options{Delimiter: '¦'}},
		"header spelling":    {text: edit("from_id", "From ID", "amount", "ＡＭＯＵＮＴ")},
		"header with break":  {text: edit("from_id", "\"From\nID\"")},
		"titles":             {text: "Payments, a, b, c, d, \"e\n\n# by;me\n" + edit(",", "\t"), note: noteTitle},
		"no header":          {text: body, options: Options{NoHeader: true}},
		"title, no header":   {text: "October,,,\n" + body, note: noteTitle, options: Options{NoHeader: true}},
		"empty rows":         {text: clean + strings.Repeat(",,,,,,,,\n", 200_000) + "\"\", \n"},
		"total":              {text: clean + "Total:,,18.5,EUR\n", note: noteTotal},
		"short total":        {text: clean + "Summe,18.5\n", note: noteTotal},
		"bare total":         {text: clean + ",,18.5,\n", note: noteTotal},
		"footer":             {text: clean + "(3 rows)\n# the end, really\n", note: noteComment},
		"repeated header":    {text: edit("X\n", "X\n\ufeff"+header), note: noteHeader},
		"trailing in data":   {text: edit("X", "X,", "Y", "Y,", "Z", "Z,"), note: noteTrailing},
		"trailing in header": {text: edit("note", "note,")},
		"bare quotes":        {text: edit("X", `5" disk`, "Z", `3"`), note: noteStray},
		"open quote":         {text: edit("X", `"rent`), note: noteStray},
		"two open quotes":    {text: edit("X", `"rent`, "Z", `"gift`), note: noteStray},
		"undoubled quotes":   {text: edit("X", `"the "Ritz" bar, Paris"`), note: noteStray},
		"escaped quotes":     {text: edit("Y", `"a \"b\", c"`, "Z", `"\",\\"`), note: noteEscapes},
		"escaped delimiter":  {text: strings.ReplaceAll(edit("X", `a\,b`), ",", ";"), note: noteEscapes},
		"final backslash":    {text: edit("X", `C:\`, "Y", `"C:\"`)},
		"path, trailing":     {text: edit("X", `C:\,`, "Y", "Y,", "Z", "Z,"), note: noteTrailing},
		"tilde":              {text: edit(",", "~")},
		"tilde, no header":   {text: strings.ReplaceAll(body, ",", "~"), options: Options{NoHeader: true}},
		"tildes in text":     {text: strings.ReplaceAll(body, "\n", "~a~b~c~d~e\n"), options: Options{NoHeader: true}},
		"Hive":               {text: edit(",", "\x01")},
		"multi-line note":    {text: edit("X", "\"rent,\n\n\"\"May\"\", 2026\"")},
		"wide prose":         {text: edit("X", "\"for\nbread, milk, tea, eggs\""), note: noteMultiline},
		"text formula":       {text: edit("a1", `="a1"`)},
		"UTF-16 with BOM":    {text: encode(unicode.UTF16(unicode.BigEndian, unicode.UseBOM), clean)},
		"UTF-16LE":           {text: encode(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), clean)},
		"given UTF-16":       {text: encode(unmarkedUTF16, clean), options: Options{Encoding: "utf-16le"}},
		"mark overrides":     {text: "\ufeff" + clean, options: Options{Encoding: "windows-1252"}},
		"unused NUL":         {text: edit("Y", "a\x00b")},
		"unused header":      {text: edit("amount,", "amount,\xfc")},
		"given code page":    {text: encode(charmap.CodePage850, clean), options: Options{Encoding: "cp850"}},
		"unused Cyrillic":    {text: edit("Y", "\xcf\xeb\xe0\xf2\xe0")},
	} {
		got, r, err := payments(iotest.OneByteReader(strings.NewReader(c.text)), c.options)
		if err != nil || got != "a1>é2:5 a3>a4:6.5 a5>a6:7" {
			t.Errorf("%s: %s, %v", name, got, err)
			continue
		}
		notes := r.Notes().Texts()
		countMatches := len(notes) == min(1, len(c.note))
		if !countMatches || (c.note != "" && !strings.HasSuffix(notes[0], c.note)) {
			t.Errorf("%s: notes %q", name, notes)
		}
	}
}

var unmarkedUTF16 = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)

// No encoding is guessed: a used cell must be valid in UTF-8, or in the encoding that is named.
func TestInvalidTextInUsedColumns(t *testing.T) {
	for name, text := range map[string]string{
		"Windows-1252":    encode(charmap.Windows1252, clean),
		"after a mark":    "\ufeff" + encode(charmap.Windows1252, clean),
		"unmarked UTF-16": encode(unmarkedUTF16, clean),
		"appended UTF-16": clean + encode(unmarkedUTF16, "a7,a8,8,W\r\n"),
		"inner NUL":       edit("a3", "a\x003"),
	} {
		if got, _, err := payments(strings.NewReader(text), Options{}); !errors.Is(err, ErrEncoding) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
	got, _, err := payments(strings.NewReader(clean), Options{Encoding: "windows-1252"})
	if err != nil || !strings.HasPrefix(got, "a1>Ã©2:5") {
		t.Errorf("a named encoding is not obeyed: %s, %v", got, err)
	}
}

func TestDoubtfulRowsAreErrors(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		line int
	}{
		"swallowed row":       {edit("X", `"rent`, "Z", `5"`), 2},
		"swallowed neighbour": {edit("Y", `"`, "Z", `"`), 3},
		"swallowed, comma":    {edit("X", `"rent, May`, "Z", `5"`), 2},
		"quote in an id":      {edit("a3", `"a3`), 3},
		"shifted values":      {edit("6.5,Y", "6,5,"), 3},
		"truncated":           {clean + "a7", 5},
		"after a long note":   {edit("X", "\"a\nb\"") + "a7,a8\n", 6},
		"mixed encodings":     {edit("a5", "\xe95"), 4},
		"another script":      {edit("é2", "\xcf\xeb\xe0\xf2\xe0"), 2},
		"mixed marks":         {edit(",7,", `,"7,5",`), 4},
		"mixed currencies":    {edit(",5,", ",€5,", ",7,", ",$7,"), 4},
	} {
		if got, r, err := payments(strings.NewReader(c.text), Options{}); err == nil || r.Line != c.line {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}

func TestSQLClientOutput(t *testing.T) {
	for _, line := range []string{
		"Completion time: 2026-11-02T09:15:02.1234567+01:00", "Changed database context to 'dwh'.", "1> go",
		"SQL> spool off", "SQL> select a, b from t;", "Elapsed: 00:00:00.01", "3 rows selected.",
		"1,234 rows selected.",
		"PL/SQL procedure successfully completed.", "Time: 12 ms", "Time: 1234,567 ms (00:01,235)", "COPY 3",
		`dwh=# \q`,
		"3 rows in set, 1 warning (0.00 sec)", "Query OK, 0 rows affected (0.00 sec)", "+----+---+",
		"mysql> notee", "Bye",
		"  3 record(s) selected.", "DB20000I  The TERMINATE command completed successfully.", "db2 => quit",
	} {
		got, r, err := payments(strings.NewReader("SET\n"+clean+"\n"+line+"\n"), Options{})
		if err != nil || got != "a1>é2:5 a3>a4:6.5 a5>a6:7" || len(r.Notes()) != 1 {
			t.Errorf("%s: %s, %v", line, got, err)
		}
	}
	for _, line := range []string{ // damaged rows and messages indicating a truncated export
		"Time: 12 ms,a8", "Time Inc", "Bye,a8", "1,234", "COPY SHOP", "a7> b", "SQL> x,a8,5,X,Y",
		"only showing top 20 rows",
		"ORA-01555: snapshot too old", "ERROR 2013 (HY000): Lost connection", "SQL0952N  Processing was cancelled",
	} {
		if got, _, err := payments(strings.NewReader(clean+line), Options{}); err == nil {
			t.Errorf("%s is skipped: %s", line, got)
		}
	}
	r, err := NewReader("t", strings.NewReader("SQL> select a, to, b, c from t;\n"+clean),
		Options{IsHeader: HasColumns("to")})
	if err != nil || r.HeaderLine != 2 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestDataIsNotSkipped(t *testing.T) {
	for _, sorted := range []string{body + header, body + clean} {
		if got, _, err := payments(strings.NewReader(sorted), Options{}); err == nil {
			t.Errorf("rows above the header are lost: %s", got)
		}
	}
	got, _, err := payments(strings.NewReader(header+"Total,12,5,\n,Total Oil,6,\n#1,2,7,\n1,2,8,Total\n"), Options{})
	if want := "Total>12:5 >Total Oil:6 #1>2:7 1>2:8"; err != nil || got != want {
		t.Errorf("%s, %v", got, err)
	}
}

func TestThreeDigitsAfterAMark(t *testing.T) {
	for _, c := range []struct {
		delimiter     string
		decimal       rune
		amounts, want string // want is empty if the amounts are ambiguous
	}{
		{";", 0, "9.000 12", ""}, {";", 0, "1,234", ""}, {"\t", 0, "12.345", ""}, {",", 0, `"1,234"`, ""},
		{",", 0, "12.345 9.000", ""}, {",", 0, "12.345 7", "12.345 7"}, {",", 0, `12.345 "7,5"`, "12345 7.5"},
		{";", 0, "9.000 1,50", "9000 1.5"}, {";", 0, "1.50 9.000 1,234", "1.5 9 1234"}, {";", 0, "9.000 1.000.000", "9000 1000000"},
		{";", ',', "9.000 1,234", "9000 1.234"}, {";", '.', "9.000 1,234", "9 1234"},
	} {
		text := "from_id|to|amount\na|b|" + strings.ReplaceAll(c.amounts, " ", "\na|b|")
		got, _, err := payments(strings.NewReader(strings.ReplaceAll(text, "|", c.delimiter)), Options{Decimal: c.decimal})
		if strings.ReplaceAll(got, "a>b:", "") != c.want || errors.Is(err, ErrAmbiguous) != (c.want == "") {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

func TestHeaderIsGuessed(t *testing.T) {
	r, err := NewReader("t", strings.NewReader("Statement, May\nAccount:;123\nWho;;What;\n"+edit(",", ";")), Options{})
	if err != nil || r.HeaderLine != 4 || r.Delimiter != ';' ||
		LooksLikeData(r.Header) || r.Next() != nil || !LooksLikeData(r.Row) {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestLastRowOfAWorksheet(t *testing.T) {
	const top = "Payments\n\n" + header + "a,b,1,\"two\nlines\"\n" // four worksheet rows on five lines
	for last, want := range map[int]bool{1<<16 - 1: false, 1 << 16: true, 1<<16 + 1: false, 1 << 20: true} {
		_, text, err := payments(strings.NewReader(top+strings.Repeat("\n", last-7)+body+",,,\n"), Options{})
		if err != nil || text.FillsWorksheet() != want || (len(text.Notes()) == 2) != want {
			t.Errorf("text of %d rows: %q, %v", last, text.Notes(), err)
		}
		line := last - 3
		sheet, err := FromRecords("t", func() (Record, error) {
			if line++; line > last {
				return Record{}, io.EOF
			}
			return Record{Cells: []string{"a", fmt.Sprint(line)}, Line: line}, nil
		}, Options{})
		for err == nil {
			err = sheet.Next()
		}
		if sheet.FillsWorksheet() != want {
			t.Errorf("a sheet of %d rows: %q", last, sheet.Notes())
		}
	}
}

// endless is an io.Reader that repeats its string indefinitely.
type endless string

func (e endless) Read(p []byte) (int, error) {
	return copy(p, strings.Repeat(string(e), len(p)/len(e))), nil
}

func TestEndlessInputIsRefused(t *testing.T) {
	for _, text := range []endless{"x", ",", "\x00", endless(strings.Repeat(",", 999) + "\n"), "x\n", "x\",\"y\n", "#\n"} {
		r, err := NewReader("t", io.MultiReader(strings.NewReader(header+strings.Repeat(body, 200)), text), Options{})
		if err != nil {
			t.Fatal(err)
		}
		for next := r.Next(); next != io.EOF; next = r.Next() {
			err = next
		}
		if err == nil {
			t.Errorf("%.10q is accepted", text)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add(clean, false)
	f.Add(edit("X", `a\\b`, "Y", "a\\,b\\\nc", "Z", `"\""`), true)
	f.Add("sep=;\nt\n\"a\nb\";c\n9.000;\"\nTotal;1,5\"\n\xff", true)
	f.Fuzz(func(t *testing.T, text string, noHeader bool) {
		checkRows(t, text, noHeader, true)
		checkRows(t, text, noHeader, false)
	})
}

// checkRows reads text, using all fields or only the first, and checks the invariants of each row.
// Only the fields in use must be valid UTF-8.
func checkRows(t *testing.T, text string, noHeader, useAll bool) {
	r, err := NewReader("t", strings.NewReader(text), Options{NoHeader: noHeader, Reopen: reopener(text)})
	if err != nil {
		return
	}
	used := len(r.Header)
	if !useAll {
		r.Use(0)
		used = 1
	}
	line := 0
	for err := r.Next(); err != io.EOF; err = r.Next() {
		if err != nil {
			continue
		}
		row := slices.Clone(r.Row)
		_, _ = r.Number(0) // may read ahead
		intact := len(row) == len(r.Header) && r.Line > line && slices.Equal(row, r.Row)
		if !intact || !utf8.ValidString(strings.Join(row[:used], ",")) {
			t.Fatalf("line %d after %d, with %d fields in use: %q", r.Line, line, used, r.Row)
		}
		line = r.Line
	}
}

func TestLineWithAnotherDelimiter(t *testing.T) {
	for _, c := range []struct{ own, other, line string }{
		{",", ";", "A1;reported;2026-10-01"},
		{",", ";", `"A1";"reported";"2026-10-01"`},
		{",", ";", "A1;0,5;2026-10-01"},
		{",", "\t", "A1\treported\t2026-10-01"},
		{";", ",", "A1,reported,2026-10-01"},
	} {
		next := func(line string) error {
			text := strings.ReplaceAll("id,label,date\n", ",", c.own) + strings.Repeat(line+"\n", 5)
			r, err := NewReader("t", strings.NewReader(text),
				Options{IsHeader: HasColumns("id", "label")})
			if err != nil {
				t.Fatal(err)
			}
			return r.Next()
		}
		want := fmt.Sprintf("separated by %q, but the header by %q", c.other[0], c.own[0])
		err := next(c.line)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "A1") {
			t.Errorf("%s: %v", c.line, err)
		}
		if err := next(strings.NewReplacer(c.other, c.own, "0,5", "0.5").Replace(c.line)); err != nil {
			t.Errorf("%s, corrected: %v", c.line, err)
		}
	}
}
