package human

import (
	"slices"
	"testing"
)

func TestTable(t *testing.T) {
	var list Table
	list.Add("phase", "seconds", "ratio")
	list.Add("tags", "1.50", "-")
	list.Add("größer", "12345678.00")
	list.Add("", "")
	want := []string{
		"  phase       seconds  ratio",
		"  tags           1.50      -",
		"  größer  12345678.00",
		"",
	}
	if got := list.lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if got := new(Table).lines(); len(got) != 0 {
		t.Errorf("%q", got)
	}
	aligned := Table{Left: []int{1, 2}}
	aligned.Add("round", "name", "sent by")
	aligned.Add("0", "agree", "all")
	if got, want := aligned.String(), "  round  name   sent by\n      0  agree  all\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
