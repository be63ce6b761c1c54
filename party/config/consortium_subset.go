package config

import (
	"fmt"
	"slices"

	"riskprop/schema"
)

// Threshold returns the decryption threshold agreed for the month. t.Consortium must not be nil.
func (t Terms) Threshold() int { return int(t.Session.withThreshold(t.Consortium).Threshold) }

// Spare returns how many members may be absent from the month's run.
func (t Terms) Spare() int {
	if t.Consortium == nil || t.Version < 2 || t.Session.StartBy.IsZero() {
		return 0
	}
	n := len(t.Consortium.Members)
	return n - schema.Quorum(n, t.Threshold())
}

// Without returns the consortium minus the absent members, keeping the agreed threshold. It returns
// an error if the terms do not allow that many absences.
func (t Terms) Without(absent schema.Members) (*Consortium, error) {
	if absent == 0 {
		return t.Consortium, nil
	}
	if absent.Len() > t.Spare() || !absent.Within(len(t.Consortium.Members)) {
		return nil, fmt.Errorf("the terms of %s do not allow this set of absent banks: "+
			"at most %d of the members may be absent, got %d",
			t.Month, t.Spare(), absent.Len())
	}
	return t.Subset(absent)
}

// Subset is like [Terms.Without] but ignores the agreed limit on absences, so that callers can read
// a session that violated it. If too few members remain for the agreed threshold, Subset lowers the
// threshold to the highest valid value.
func (t Terms) Subset(absent schema.Members) (*Consortium, error) {
	c := *t.Consortium
	c.Threshold = min(t.Threshold(), (len(c.Members)-absent.Len()-1)/2)
	c.Absent = absent.Names(c.roster.Names())
	c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(p Public) bool {
		return slices.Contains(c.Absent, p.Name)
	})
	if err := c.complete(); err != nil {
		return nil, err
	}
	return &c, nil
}
