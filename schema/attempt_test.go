package schema_test

import (
	"strings"
	"testing"

	"riskprop/schema"
)

func TestNextAttempt(t *testing.T) {
	for id, want := range map[string]string{
		"run":                      "run-try2",
		"run-try2":                 "run-try3",
		"run-try9":                 "run-try10",
		"run-try1":                 "run-try1-try2",
		"run-try02":                "run-try02-try2",
		"-try2":                    "-try2-try2",
		"run-try99999999999999999": "run-try99999999999999999-try2",
		strings.Repeat("a", 59):    strings.Repeat("a", 59) + "-try2",
	} {
		if got := schema.NextAttempt(id); got != want {
			t.Errorf("NextAttempt(%q) = %q, want %q", id, got, want)
		}
	}
}

// Ids of every length have legal attempts, which they do not share with an id that differs only at
// its end.
func TestAttemptsAreLegalAndDistinct(t *testing.T) {
	first := make(map[string]string) // the first attempt, by later attempt
	for length := 1; length <= schema.MaxSession; length++ {
		for _, end := range []string{"a", "b", "c-try9", "d-try999999999"} {
			if len(end) > length {
				continue
			}
			id := strings.Repeat("x", length-len(end)) + end
			attempts := schema.Attempts(id)
			if len(attempts) != 9 || attempts[0] != id {
				t.Fatalf("the attempts of %s are %q", id, attempts)
			}
			for _, attempt := range attempts {
				if err := schema.ValidateSession(attempt); err != nil || first[attempt] != "" {
					t.Errorf("%s has the attempt %s, like %q: %v", id, attempt, first[attempt], err)
				}
				first[attempt] = id
			}
		}
	}
}

func TestIsAttempt(t *testing.T) {
	long := strings.Repeat("x", schema.MaxSession)
	for _, c := range []struct {
		first, id string
		want      bool
	}{
		{"run", "run", true},
		{"run", "run-try2", true},
		{"run", "run-try21", true},
		{"run-try2", "run-try3", true},
		{"run-try2", "run-try2-try2", true}, // as a month names its attempts
		{long, schema.Attempts(long)[8], true},
		{"run-try2", "run", false},
		{"run-try3", "run-try2", false},
		{"run", "run-try1", false},
		{"run", "run-2", false},
		{"run", "run-2-try2", false},
		{long, schema.NextAttempt(long[1:] + "y"), false},
	} {
		if got := schema.IsAttempt(c.first, c.id); got != c.want {
			t.Errorf("IsAttempt(%q, %q) = %t, want %t", c.first, c.id, got, c.want)
		}
	}
}
