package notify

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"riskprop/party/client"
	"riskprop/party/ledger/warning"
	_ "riskprop/party/partytest/hermetic"
)

func TestOnlyDetailedMessagesNameAccounts(t *testing.T) {
	for _, detailed := range []bool{false, true} {
		var said []string
		n := Notifier{Detailed: detailed}
		n.Progress = func(e client.Event) { said = append(said, e.Text) }
		n.WarnRedacted("2026-11", "the labels", nil)
		n.WarnRedacted("2026-11", "the labels", warning.List{warning.New(warning.Label, "acc-1 is unknown")})
		said = append(said, n.Redact(errors.New("acc-1 is invalid"), SeeDetails("2026-11")).Error())
		wrong := func(text string) bool { return strings.Contains(text, "acc-1") != detailed }
		if len(said) != 2 || slices.ContainsFunc(said, wrong) {
			t.Errorf("detailed is %t: %q", detailed, said)
		}
	}
}

func TestWarnOnce(t *testing.T) {
	var said []string
	var n Notifier
	n.Progress = func(e client.Event) { said = append(said, e.Text) }
	for _, percent := range []int{1, 2, 1} {
		n.WarnOnce("%d%%", percent)
	}
	if !slices.Equal(said, []string{"1%", "2%"}) {
		t.Errorf("%q", said)
	}
}
