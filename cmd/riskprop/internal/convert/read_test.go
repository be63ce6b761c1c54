package convert_test

import (
	"compress/gzip"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

func TestEscapeFarIntoAFile(t *testing.T) {
	rows := strings.Repeat(`x\\1,a,y,b,1,2026-10-01`+"\n", 3000)
	text := header + rows + `x\\1,a,y\,2,b,1,2026-10-01` + "\n" + rows
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(text)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	for _, table := range []string{text, packed.String()} {
		prepare(t, plainMap+allowRepeats, table).wantSuccess(t)
		wantFile(t, "a/accounts.csv", "id,risk_score\nx\\1,0.000000\n")
	}
}

func TestFullWorksheet(t *testing.T) {
	long.Gate(t)
	table := func(payee string, rows int) string { return header + numbered("x,a,"+payee+",b,%d,2026-10-01\n", rows) }
	full := []string{table("y", 1<<16-1), table("z", 1<<16-1)}
	prepare(t, plainMap, full...).wantDoubts(t, "cut-off, cut-off", "t2.csv")
	if got := caveatsDespiteDoubts(t); got != "cut-off" {
		t.Errorf("the caveats are %q, want one for both files", got)
	}
	prepare(t, plainMap, table("y", 1<<16)).wantSuccess(t)
}
