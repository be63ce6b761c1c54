package ledger

import (
	"slices"
	"strings"
	"testing"
)

func TestIsRounded(t *testing.T) {
	for id, want := range map[string]bool{
		"1.23457E+15": true, "1,23457E+15": true, "1E+15": true, "4.10011223344557e+17": true, "1e+05": true,
		"8.8041277E7": true, "1.0E7": true, "4.1e17": true, "-4.1e+17": true, "1.5e-05": true,
		"12e45678": false, "1E7": false, "1234e-5678": false, "1E+1x": false, "E+1": false, "4100123.0": false,
		"12.34.56E7": false, "": false,
	} {
		if IsRounded(id) != want {
			t.Errorf("%q: %v", id, !want)
		}
	}
}

// Ids formatted as floating-point numbers are accepted unchanged, for compatibility with released
// versions. The warnings may be logged, so they must omit the id.
func TestIDsWrittenAsNumbers(t *testing.T) {
	for id, cause := range map[string]string{
		"4100123.0": "floating-point", "4100123.00": "floating-point", "4100123,0": "floating-point",
		"4.10011223344557e+17": "exponent", "8.8041277E7": "exponent", "12e45678": "", "4100123.01": "",
	} {
		cell := `"` + id + `"`
		files := Files{
			Accounts:     File{"A.csv", []byte(goodAccounts + cell + ",0\n")},
			Transactions: File{"T.csv", []byte(goodHeader + "4100123,bob,a1,alice,5,0\n" + cell + ",bob,a1,alice,5,0\n")},
			Margin:       File{"M.csv", []byte(goodHeader + "a1,alice," + cell + ",charlie,5,0\n")},
		}
		l, err := files.Read(Rules{Reconcile: true}, "alice", banks)
		if err != nil || l.Len() != 2 || !l.hasAccount(id) {
			t.Fatalf("%s: %+v, %v", id, l, err)
		}
		labels, err := readLabels(l, File{"L.csv", []byte("id,label\n" + cell + ",0\n")})
		var places, want []string
		for _, w := range append(l.SessionWarnings(""), labels.Warnings...).Texts() {
			if place, text, _ := strings.Cut(w, ": "); strings.Contains(text, cause) && !strings.Contains(text, id) {
				places = append(places, place)
			}
		}
		if cause != "" {
			want = []string{"A.csv:4", "T.csv:3", "M.csv:2", "L.csv:2"}
		}
		if err != nil || !slices.Equal(places, want) {
			t.Errorf("%s: warnings in %v, %v", id, places, err)
		}
		if l, err := files.Read(Rules{}, "alice", banks); err != nil || l.SessionWarnings("") != nil {
			t.Errorf("%s, protocol 4: %+v, %v", id, l, err)
		}
		// The error must identify the number format, since adding this id to the accounts file
		// would be the wrong fix.
		_, err = readAs(true, goodAccounts, goodHeader+"b1,bob,"+cell+",alice,5,0\n")
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s without a score: %v", id, err)
		}
	}
}
