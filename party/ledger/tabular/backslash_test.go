package tabular

import (
	"encoding/csv"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func reopener(text string) func() (io.Reader, error) {
	return func() (io.Reader, error) { return strings.NewReader(text), nil }
}

// cellsOf parses text up to the first error and formats the rows as "a|b;c|d;". It parses lines
// with a Fork where possible.
func cellsOf(text string, noHeader bool) (cells string, err error) {
	r, err := NewReader("t", strings.NewReader(text), Options{NoHeader: noHeader, Reopen: reopener(text)})
	for err == nil {
		if unread, _ := r.Unread(); unread != nil {
			line, _, whole := strings.Cut(string(unread.Peek(1<<10)), "\n")
			if f := r.Fork(); whole && f.Parse(line) {
				r.Skip(1, len(line)+1)
				cells += strings.Join(f.Row, "|") + ";"
				continue
			}
		}
		if err = r.Next(); err == nil {
			cells += strings.Join(r.Row, "|") + ";"
		}
	}
	return cells, err
}

func TestRowOrderChangesNoValue(t *testing.T) {
	unload := strings.NewReplacer(`\`, `\\`, `"`, `\"`, ",", `\,`, "\n", "\\\n").Replace
	spark := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	for name, write := range map[string]func(string) string{
		"unload": unload,
		"quoted": func(cell string) string { return `"` + unload(cell) + `"` },
		"Spark":  func(cell string) string { return `"` + spark(cell) + `"` },
		"CSV": func(cell string) string {
			var text strings.Builder
			_ = csv.NewWriter(&text).WriteAll([][]string{{cell}})
			return strings.TrimSuffix(text.String(), "\n")
		},
	} {
		values := []string{`a,b`, `a\b`, `a\\b`, `C:\dir\`, `ref\`, "a\nb", `a "b", c`, "a\n\"b\"", `a\,b`, `a\"b`}
		for seed := range uint64(200) {
			r := rand.New(rand.NewPCG(seed, 1))
			rows := slices.Repeat([][]string{{"1", "x", "2", "y"}}, []int{0, 1, 3, 150}[r.IntN(4)])
			rows = append(rows, []string{"1", "x", "2", `a "b", c`}) // lets the reader detect the escaping style
			for range r.IntN(5) {
				row := []string{"1", "x", "2", "y"}
				row[r.IntN(4)] = values[r.IntN(len(values))]
				rows = append(rows, row)
			}
			r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
			text, want := []string{"", header}[seed%2], ""
			for _, row := range rows {
				text += write(row[0]) + "," + write(row[1]) + "," + write(row[2]) + "," + write(row[3]) + "\n"
				want += strings.Join(row, "|") + ";"
			}
			if got, err := cellsOf(text, seed%2 == 0); err != io.EOF || got != want {
				t.Fatalf("%s, seed %d: %.200q gives %.200q, %v", name, seed, text, got, err)
			}
		}
	}
}

func TestBackslashes(t *testing.T) {
	for text, want := range map[string]string{ // "/" represents a line break
		`1,a\,b,2/3,c\,d,4`:         `1|a,b|2;3|c,d|4;`,
		`1,C:\dir\,2/3,C:\,4`:       `1|C:\dir\|2;3|C:\|4;`,
		`1,2,a\/3,4,b`:              `1|2|a\;3|4|b;`,
		`1,2,a\//3,4,b\/(2 rows)`:   `1|2|a\;3|4|b\;`,
		`1,2,\\host/3,4,b`:          `1|2|\\host;3|4|b;`,
		`From C:\dir\/1,2,a/3,4,b`:  `1|2|a;3|4|b;`,
		`1,a\,2/3,"b \"c\"",4/5,,6`: `1|a\|2;3|b "c"|4;5||6;`,
		`1,a,2/3,DOM\user\, x,4`:    `1|a|2;3|DOM\user, x|4;`,
		`1,2,a\/b/3,4,c`:            "1|2|a\nb;3|4|c;",
		`1,a,2/3,b\,4/5,c\,d,6`:     "",
		`1,a,2/5,c\,d,6/3,b\,4`:     "",
		`1,a\,b,2/3,4,c\/5,6,d/7,,`: "",
	} {
		got, err := cellsOf(strings.ReplaceAll(text, "/", "\n"), true)
		if (err == io.EOF) != (want != "") || (want != "" && got != want) {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}

// Without Reopen, backslashes are interpreted row by row. Stored input files are read this way and
// must yield the values that earlier runs used.
func TestEscapesAreDetectedPerRowWithoutReopen(t *testing.T) {
	text := header + strings.ReplaceAll(`1,a\,b,2,x/1,a\\b,2,x/1,a\,2,x/1,a\,b,2,C:\dir/`, "/", "\n")
	r, err := NewReader("t", strings.NewReader(text), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`a,b`, `a\\b`, `a\`, `a,b`} {
		if err := r.Next(); err != nil || r.Row[1] != want {
			t.Fatalf("%q, %v; want %s", r.Row, err, want)
		}
	}
}
