package dates

import (
	"slices"
	"strings"
	"testing"
)

func TestColumn(t *testing.T) {
	const refused = 1
	for _, c := range []struct {
		layout, values string
		want           []uint32
	}{
		{"", "2026-10-03|20261003|2026/10/3 14:00|3 Oct 2026|03-OCT-26", slices.Repeat([]uint32{20261003}, 5)},
		{"", "2026-10-31T23:30:00-05:00|10.10.2026", []uint32{20261031, 20261010}},
		{"", "2026-10|202610|10/2026|Okt 2026|2026M10", slices.Repeat([]uint32{20261000}, 5)},
		{"", "9999-12-31|0000-00-00|NaT|01/01/1900|00000000|0001-01-01", make([]uint32, 6)},
		{"", "03.10.2026|14.10.2026", []uint32{20261003, 20261014}},
		{"", "10/3/2026 4:00 PM|10/14/2026", []uint32{20261003, 20261014}},
		{"", "03.10.26|14.10.26", []uint32{20261003, 20261014}},
		{"", "03/10/2026|14.10.2026|31/31/2026", []uint32{refused, 20261014, refused}},
		{"", "03/10/2026|14/10/2026|10/14/2026", []uint32{refused, 20261014, 20261014}},
		{"", "26-10-14|Jan-26|46037|2026|2026-13|2026-02-30|2026-10-1x|0226-10-01",
			slices.Repeat([]uint32{refused}, 8)},
		{"MM/DD/YYYY", "03/10/2026|14/10/2026|2026-10", []uint32{20260310, refused, 20261000}},
		{"MMM-YY", "Jan-26|2026-10-03|2026-10-15", []uint32{20260100, 20261003, 20261015}},
		{"unix", "1790812800|1790812800000|17908128000", []uint32{20261001, 20261001, refused}},
	} {
		values := strings.Split(c.values, "|")
		column := NewColumn(c.layout, values)
		for i, text := range values {
			day, _, err := column.Day(text)
			if err != nil {
				day = refused
			}
			if day != c.want[i] {
				t.Errorf("%q among %q in the layout %q is %d, want %d", text, c.values, c.layout, day, c.want[i])
			}
		}
	}
}
