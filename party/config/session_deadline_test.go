package config

import (
	"testing"
	"time"
)

func TestDeadlineSpellings(t *testing.T) {
	want := time.Date(2026, 12, 31, 18, 0, 0, 0, time.UTC)
	for text, valid := range map[string]bool{
		"2026-12-31 18:00:00Z": true, "2026-12-31T19:00+01:00": true, "2026-12-31 18:00:00": false,
	} {
		s, err := ParseSession("s.yaml", []byte("version: 2\nkind: keygen\nsession: k\ndeadline: "+text+"\n"))
		if (err == nil) != valid || (valid && !s.Deadline.Equal(want)) {
			t.Errorf("%s: %+v, %v", text, s, err)
		}
	}
}
