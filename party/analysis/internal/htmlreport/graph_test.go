package htmlreport

import "testing"

// abbreviate must keep the end of an account number, since that is where numbers differ.
func TestAbbreviate(t *testing.T) {
	for id, want := range map[string]string{
		"NL-CHARLIE-0029": "NL-CHARLIE-0029", "MT84MALT011000012345MTLCAST001S": "MT84MALT…5MTLCAST001S",
	} {
		if got := abbreviate(id); got != want {
			t.Errorf("%s is %s, want %s", id, got, want)
		}
	}
}

func TestAmountIsNeverAbbreviated(t *testing.T) {
	for amount, want := range map[float64]string{14929: "14,929 · ask south", 392196000: "ask south"} {
		if got := NewNode("", "", "id", WithAmount(amount, "ask south")).Detail; got != want {
			t.Errorf("%v gives %q, want %q", amount, got, want)
		}
	}
}
