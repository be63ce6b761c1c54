package audit

import (
	"errors"
	"testing"

	"riskprop/party/client"
)

// Files without a common session neither confirm nor refute each other, so comparing them is an
// error. One common session is enough for a result.
func TestCompareNeedsCommonSession(t *testing.T) {
	s := finishedFixture(t)
	keys := s.exportOnly("keys.rplog", "audrey", s.sessions()[0])
	scores := s.exportOnly("run.rplog", "audrey", s.sessions()[1])
	c, err := Compare(t.Context(), keys, scores, client.Hooks{})
	if c != nil || err == nil || errors.Is(err, ErrRefuted) {
		t.Errorf("no common session: got %+v, %v; want only an error other than ErrRefuted", c, err)
	}
	c, err = Compare(t.Context(), keys, s.export("both.rplog", "audrey"), client.Hooks{})
	if err != nil || c.Result != identical {
		t.Errorf("one common session: got %+v, %v; want %s", c, err, identical)
	}
}
