package serverconf_test

import (
	"testing"

	"riskprop/bus/serverconf/servertest"
)

func TestMemberDetectsMissingLog(t *testing.T) {
	t.Parallel()
	site := servertest.New(t, 1, false, "alice", "bob", "charlie")
	site.StartAll(t)
	log := site.Open(t, "alice")
	for name, want := range map[string]bool{servertest.Stream: true, "GONE": false} {
		got, err := log.Sibling(name).Answers(t.Context(), []string{"dave", "bob"})
		if got != want || err != nil {
			t.Errorf("%s answers: %t, %v", name, got, err)
		}
	}
}
