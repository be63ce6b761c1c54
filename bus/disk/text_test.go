package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadText(t *testing.T) {
	rows := strings.Repeat("a,1\n", textChunkSize/4)
	for name, c := range map[string]struct {
		text  string
		zeros int64
		valid bool
	}{
		"large.csv":     {rows, 0, true},
		"large.json":    {`{"a":[` + strings.Repeat(`"1",`, textChunkSize/4) + "1]}", 0, true},
		"extended.csv":  {rows, textChunkSize, false},
		"extended.json": {`{"a":1,"b":2}`, textChunkSize, false},
		"replaced.json": {rows, 0, false},
		"appended.json": {`{"a":1}` + rows, 0, false},
		"one-line.csv":  {strings.Repeat("a,", textChunkSize/2), 0, false},
		"endless.json":  {`{"` + strings.Repeat("x", textChunkSize), 0, false},
	} {
		path := filepath.Join(t.TempDir(), name)
		err := os.WriteFile(path, []byte(c.text), 0o600)
		if err := errors.Join(err, os.Truncate(path, int64(len(c.text))+c.zeros)); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadText(path); (err == nil) != c.valid || (c.valid && string(got) != c.text) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
}
