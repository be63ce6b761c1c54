package embedded

import (
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	_ "riskprop/party/partytest/hermetic"
)

// Stop suppresses the server's shutdown messages, because they concern a store that is being
// removed.
func TestStopIsSilent(t *testing.T) {
	var lines atomic.Int32
	logger := zerolog.New(counter{&lines}).Level(zerolog.InfoLevel)
	s, err := Start(t.Context(), []string{"alice", "bob", "charlie"}, logger)
	if err != nil {
		t.Fatal(err)
	}
	before := lines.Load()
	if err := s.Stop(); err != nil || before == 0 || lines.Load() != before {
		t.Errorf("%d lines before, %d after: %v", before, lines.Load(), err)
	}
}

type counter struct{ lines *atomic.Int32 }

func (c counter) Write(p []byte) (int, error) {
	c.lines.Add(1)
	return len(p), nil
}
