package schema

import (
	"errors"
	"strings"
	"testing"
)

func neighbourhoodManifest() PropagateManifest {
	m := sampleManifest
	m.Version, m.Neighbourhood, m.Periods, m.Delta, m.OwnFunds, m.Outside = ManifestVersion2, true, 1, nil, false, false
	m.ScoreBits, m.WeightBits, m.MinAmount, m.Noise, m.OpenShare = 52, 44, 100_000, 50_000, 250_000
	return m
}

func TestValidateMethod(t *testing.T) {
	if m := neighbourhoodManifest(); m.Validate() != nil || m.Iterations() != 2 {
		t.Fatalf("%d iterations, %v", m.Iterations(), m.Validate())
	}
	for name, change := range map[string]func(*PropagateManifest){
		"version 1":       func(m *PropagateManifest) { m.Version = ManifestVersion1 },
		"two periods":     func(m *PropagateManifest) { m.Periods = 2 },
		"delta":           func(m *PropagateManifest) { m.Delta = []uint64{1} },
		"own funds":       func(m *PropagateManifest) { m.OwnFunds = true },
		"few score bits":  func(m *PropagateManifest) { m.ScoreBits = 32 },
		"few weight bits": func(m *PropagateManifest) { m.WeightBits = 31 },
		"noise above 1":   func(m *PropagateManifest) { m.Noise = ShareUnit + 1 },
		"share of 1":      func(m *PropagateManifest) { m.OpenShare = ShareUnit },
		"share with flow": func(m *PropagateManifest) { m.Neighbourhood, m.Delta = false, []uint64{1} },
	} {
		m := neighbourhoodManifest()
		if change(&m); m.Validate() == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// Compare must detect a member whose manifest has weaker privacy settings than the others'.
func TestMethodFieldsDisagree(t *testing.T) {
	for name, change := range map[string]func(*PropagateManifest){
		"method":     func(m *PropagateManifest) { m.Neighbourhood = false },
		"min_amount": func(m *PropagateManifest) { m.MinAmount-- },
		"noise":      func(m *PropagateManifest) { m.Noise-- },
		"open_share": func(m *PropagateManifest) { m.OpenShare++ },
	} {
		m := neighbourhoodManifest()
		change(&m)
		sent, err := Decode[PropagateManifest](Encode(m), 1000)
		if err != nil {
			t.Fatal(err)
		}
		d, ok := errors.AsType[*Disagreement](Compare(neighbourhoodManifest().Fields(), sent.Fields(), "bob"))
		if !ok || !strings.HasPrefix(d.Differences[len(d.Differences)-1], name) {
			t.Errorf("%s: %v", name, d)
		}
	}
}

func TestOpened(t *testing.T) {
	for _, c := range [][3]int{{0, 7, 7}, {250_000, 0, 0}, {250_000, 1, 1}, {250_000, 8, 2}, {250_000, 9, 3},
		{999_999, MaxAccounts, MaxAccounts - 16}} {
		if got := (PropagateManifest{OpenShare: uint32(c[0])}).Opened(c[1]); got != c[2] {
			t.Errorf("%d millionths of %d are %d, want %d", c[0], c[1], got, c[2])
		}
	}
}
