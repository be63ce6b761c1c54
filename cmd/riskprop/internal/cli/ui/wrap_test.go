package ui

import (
	"strings"
	"testing"
)

func TestWrap(t *testing.T) {
	for name, lines := range map[string][]string{
		"exact fit":  {"The banks agree on terms and match them."},
		"prose":      {"The banks agree on the terms, and match", "their payments."},
		"diagnostic": {"riskprop: warning: a key of 512 bits is", "  not secure"},
		"table row":  {"  setup  1 s  the banks agree on the", "              terms"},
		"setting":    {"  ca: " + strings.Repeat("folder/", 9)},
		"percentage": {"It passed on, within two days, about", "97 % of it."},
		"long word":  {"Wrote", strings.Repeat("folder/", 9), "today"},
		"wide runes": {strings.Repeat("銀", 18), "payments"},
		"quoted":     {"There is no column with the name", `"Betrag in EUR".`},
		"command":    {"  riskprop consortium alice/alice.pub.yaml bob/bob.pub.yaml"},
		"remedy":     {"To keep it, run", "riskprop forget -c 'my bank' --hold 2026-01", "first"},
		"Windows":    {"To keep it, run", `riskprop forget -c "my bank" --hold 2026-01`, "first"},
	} {
		text := lines[0]
		for _, line := range lines[1:] {
			text += " " + strings.TrimLeft(line, " ")
		}
		if got, want := wrap(text+"\n\n", 40), strings.Join(lines, "\n")+"\n\n"; got != want {
			t.Errorf("%s: got\n%swant\n%s", name, got, want)
		}
	}
}

func TestWideRowBreaksBetweenCells(t *testing.T) {
	const fits = "  setup      2 rounds    1 s"
	if got := wrap(fits+"  the banks agree        all", 40); got != fits+"\n"+rowIndent+"the banks agree  all" {
		t.Errorf("got\n%s", got)
	}
}
