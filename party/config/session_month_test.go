package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

// TestMonthly checks that LoadSession fills in a template's month, and fails if the month is
// missing, invalid or given for a file that is not a template.
func TestMonthly(t *testing.T) {
	t.Chdir(t.TempDir())
	text := propagateText
	text = strings.Replace(text, "session: ", "session: MONTH-", 1)
	text = strings.Replace(text, "covers: 2026-Q4", "covers: MONTH", 1)
	start, rest, _ := strings.Cut(text, "deadline: ")
	_, rest, _ = strings.Cut(rest, "\n")
	writeFile(t, "run.yaml", start+"deadline: 10d after MONTH\n"+rest, 0o644)
	s, err := LoadSession("run.yaml@2026-11")
	if err != nil || !strings.HasPrefix(s.ID, "2026-11-") || s.propagate.Covers != "2026-11" || !s.Deadline.Equal(time.Date(2026, 12, 11, 0, 0, 0, 0, time.UTC)) {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := LoadSession("run.yaml@last"); err != nil {
		t.Error(err)
	}
	_, err = LoadSession("run.yaml")
	wantError(t, err, "run.yaml needs a month, as in run.yaml@2026-11 or run.yaml@last")
	writeFile(t, "once.yaml", propagateText, 0o644)
	_, err = LoadSession("once.yaml@2026-11")
	wantError(t, err, "once.yaml: a month was given, so the session name must contain the placeholder MONTH")
	_, err = LoadSession("once.yaml@2026-13")
	wantError(t, err, "cannot read: open once.yaml@2026-13", "specify the month as in once.yaml@2026-11 or once.yaml@last")
	_, err = LoadSession("once")
	wantError(t, err, "cannot read: open once", "use the full file name, once.yaml")
}

func TestOrdinarySessionKeepsPlaceholder(t *testing.T) {
	s, err := parseMonthly("f", []byte(strings.Replace(propagateText, "[wages, rent]", "[MONTHLY_FEE]", 1)), "")
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(s.propagate.LeaveOut, ", "); got != "MONTHLY_FEE" {
		t.Errorf("leave_out is %s, want MONTHLY_FEE", got)
	}
}

// From version 4 on, a template keeps its kinds of payment as written. Earlier versions must give
// the terms that their stored sessions have.
func TestPlaceholderInKinds(t *testing.T) {
	const rest = "kind: propagate\nsession: run-MONTH # such as run-2026-11\ncovers: MONTH\nperiods: 1\n" +
		"delta: [0.8]\ndeadline: 20d after MONTH\nleave_out: [wages, %s]\n"
	heads := map[int]string{
		1: "key_session: keys-MONTH\n", 2: "key_session: keys-MONTH\n",
		3: "start_by: MONTH-28T00:00:00Z\n", 4: "start_by: MONTH-28T00:00:00Z\n",
	}
	for version, head := range heads {
		for _, kind := range []string{"MONTHLY_FEE", "FEE_MONTH", "PER-MONTH", "MONTH", "2026-11", "fee"} {
			text := fmt.Sprintf("version: %d\n"+head+rest, version, kind)
			s, err := parseMonthly("f", []byte(text), "2026-11")
			if err != nil {
				t.Fatalf("version %d, %s: %v", version, kind, err)
			}
			want, err := ParseSession("f", []byte(strings.ReplaceAll(text, "MONTH", "2026-11")))
			if err != nil {
				t.Fatal(err)
			}
			if version == 4 {
				want.propagate.LeaveOut = []string{kind, "wages"}
			}
			if !reflect.DeepEqual(s.propagate, want.propagate) || !s.StartBy.Equal(want.StartBy) {
				t.Errorf("version %d, %s:\n got %+v\nwant %+v", version, kind, s, want)
			}
		}
	}
}

// Kinds in a version 4 template are valid even if substitution would make them too long or equal.
func TestKindsAreValidatedAsWritten(t *testing.T) {
	kinds := "leave_out: [MONTH, 2026-11, " + strings.Repeat("MONTH", 12) + "]\n"
	const head = "version: 4\nkind: propagate\nsession: run-MONTH\nmethod: neighbourhood\n"
	if _, err := parseMonthly("f", []byte(head+kinds), "2026-11"); err != nil {
		t.Error(err)
	}
}

func TestLastMonth(t *testing.T) {
	for now, want := range map[string]string{
		"2026-12-17T20:00:00Z": "2026-11", "2026-01-01T00:00:00Z": "2025-12", "2026-03-31T12:00:00Z": "2026-02", "2026-02-01T00:30:00+01:00": "2025-12",
	} {
		at, err := time.Parse(time.RFC3339, now)
		if err != nil {
			t.Fatal(err)
		}
		if file, month := cutMonth("a@b.yaml@last", at); file != "a@b.yaml" || month != want {
			t.Errorf("%s: %s, %s", now, file, month)
		}
	}
}
