package audit

import (
	"strings"
	"testing"
)

func TestFileNamesStartNoLine(t *testing.T) {
	const name = "a.rplog\nforged"
	r := &Report{Verdict: name, Warnings: []string{name}, Answers: []Answer{{Text: []string{name}}}}
	var c Comparison
	c.add(identical, name)
	for _, text := range []string{r.Summary(), r.Text(true), c.Text, sessionTable([]string{name}, []*Session{{}})} {
		if strings.Count(text, "forged") != strings.Count(text, `a.rplog\nforged`) {
			t.Errorf("a file name has started a line in %q", text)
		}
	}
}
