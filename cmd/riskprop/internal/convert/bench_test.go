package convert_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

// BenchmarkPrepare converts a million rows with few accounts, with many accounts, and with
// transaction ids.
func BenchmarkPrepare(b *testing.B) {
	for name, accounts := range map[string]int{"1": 1, "150000": 150_000, "ids": 150_000} {
		b.Run(name, func(b *testing.B) {
			mapping := plainMap + bics
			if name == "ids" {
				mapping = strings.Replace(mapping, "{source:", "{id: id, source:", 1)
			}
			r, dir, text := rand.New(rand.NewPCG(1, 1)), b.TempDir(), []byte("id,"+header)
			for i := range 1_000_000 {
				text = fmt.Appendf(text, "T%d,NL01AAAA%010d,AAAANL2A,NL02BBBB%010d,BBBBNL2A,12.50,2026-10-%02d\n",
					i, r.IntN(accounts), r.IntN(accounts), 1+r.IntN(accounts)%7)
			}
			for name, data := range map[string][]byte{"/t.csv": text, "/m.yaml": []byte(mapping)} {
				if err := os.WriteFile(dir+name, data, 0o600); err != nil {
					b.Fatal(err)
				}
			}
			for b.Loop() {
				u := ui.New(io.Discard, io.Discard, nil)
				o := Options{Map: dir + "/m.yaml", Bank: "a", Banks: 3, Out: flags.Folder(b.TempDir()),
					Files: []string{dir + "/t.csv"}}
				if err := o.Run(b.Context(), u); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
