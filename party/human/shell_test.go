package human

import "testing"

func TestQuote(t *testing.T) {
	for _, c := range []struct{ word, unix, windows string }{
		{"C:/data/a-1.csv", "C:/data/a-1.csv", "C:/data/a-1.csv"},
		{"my data/Données", "'my data/Données'", `"my data/Données"`},
		{"bob's R&D", `'bob'\''s R&D'`, `"bob's R&D"`},
		{"//files/aml$/data", "'//files/aml$/data'", `"//files/aml$/data"`},
		{"$Recycle.Bin/bob's", `'$Recycle.Bin/bob'\''s'`, "'$Recycle.Bin/bob''s'"},
		{"a`b’c", "'a`b’c'", "'a`b’’c'"},
		{"„Daten“", "'„Daten“'", "'„Daten“'"},
	} {
		if unix, windows := quote(c.word, "linux"), quote(c.word, "windows"); unix != c.unix || windows != c.windows {
			t.Errorf("%s: got %s and %s, want %s and %s", c.word, unix, windows, c.unix, c.windows)
		}
	}
}
