package ledger

import (
	"maps"
	"slices"
	"testing"
)

func TestParseLabels(t *testing.T) {
	got, err := ParseLabels(File{"L.csv", []byte("label,id,x\nmule,a,\n,b,\n0,c,\nNo,d,\nFALSE,e,\n1,f,\nReported,g,\n0.0,h,\nf,i,\nN,j,\nNULL,k,\n\\N,l,\nNA,m,\n")})
	if err != nil || !maps.Equal(got, map[string]string{"a": "mule", "f": "1", "g": Reported}) {
		t.Errorf("%v, %v", got, err)
	}
	for file, want := range map[string]string{
		"id\na\n":                `L.csv:1: column label is missing: the header has "id"`,
		"id,label\na,x\na,y\n":   `L.csv:3: column id: an account has one line, and "a" is in line 2 already`,
		"id,label\na,x\n,none\n": `L.csv:3: column id: an account id is missing`,
	} {
		if _, err := ParseLabels(File{"L.csv", []byte(file)}); err == nil || err.Error() != want {
			t.Errorf("%q: %v, want %s", file, err, want)
		}
	}
}

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{"": "", "a=1": "a=1", "=1": "'=1", "-1": "'-1", "'": "''", "'a": "''a", "'=1": "''=1"} {
		if got := Escape(text); got != want || Unescape(got) != text {
			t.Errorf("%q is escaped as %q, and read back as %q", text, got, Unescape(got))
		}
	}
}

func TestCurve(t *testing.T) {
	c := NewCurve([]string{"a", "b", "c", "d", "e", "f", "g"}, map[string]string{"b": "x", "c": "x", "d": "x", "e": "x", "f": "x", "g": "x"})
	if want := (Curve{1. / 2, 2. / 3, 3. / 4, 4. / 5, 5. / 6, 6. / 7}); !slices.Equal(c, want) || c.AtFifth() != 2./3 { // two of six are a fifth
		t.Errorf("%v, at a fifth %v", c, c.AtFifth())
	}
	if got := (Curve{1, 0.5}).Average(); got != 0.75 {
		t.Errorf("average %v", got)
	}
}
