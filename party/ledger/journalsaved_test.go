package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/party/internal/mangled"
)

func TestMangledLabelsNeedFewAllocations(t *testing.T) {
	const lines = 1000
	for before, after := range map[string]string{"00%d": "%d", "4817000000%05d123": "4817000000%05d000"} {
		file := func(id string) File {
			text := []byte("id,label,date\n")
			for i := range lines {
				text = fmt.Appendf(text, id+",cleared,2026-11-05\n", i+1)
			}
			return File{Name: "labels.csv", Data: text}
		}
		saved := ReadJournal(file(before), JournalFormat{}).Events
		damaged := file(after)
		var j *Journal
		allocations := testing.AllocsPerRun(1, func() {
			j = ReadJournal(damaged, JournalFormat{Saved: slices.Values(saved)})
		})
		if j.BadLines.Count != lines || len(j.BadLines.First) != maxKept || len(j.Events) != 0 {
			t.Fatalf("%s: %d bad lines and %d events", before, j.BadLines.Count, len(j.Events))
		}
		for i, err := range j.BadLines.First {
			if !errors.Is(err, mangled.Err) || !strings.Contains(err.Error(), Quote(saved[i].ID)) {
				t.Errorf("%s: line %d: %v", before, i+2, err)
			}
		}
		if allocations > 12*lines {
			t.Errorf("%s: %v allocations", before, allocations)
		}
	}
}
