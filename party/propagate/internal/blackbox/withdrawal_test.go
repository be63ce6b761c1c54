package blackbox_test

import (
	"errors"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/schema"
)

// A withdrawal ends a session of protocol 7 although it carries the number 6. Any other abort with
// a foreign number shows that the session files differ, and must blame nobody.
func TestWithdrawalFromProtocol7(t *testing.T) {
	for name, test := range map[string]struct {
		head      schema.Head
		withdraws bool
	}{
		"withdrawal": {schema.Head{Protocol: schema.Protocol6, Abort: &schema.Abort{}}, true},
		"code":       {schema.Head{Protocol: schema.Protocol6, Abort: &schema.Abort{Code: schema.AbortDeadline}}, false},
		"culprit":    {schema.Head{Protocol: schema.Protocol6, Abort: &schema.Abort{Culprit: "charlie"}}, false},
		"protocol 5": {schema.Head{Protocol: schema.Protocol5, Abort: &schema.Abort{}}, false},
		"no abort":   {schema.Head{Protocol: schema.Protocol6}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := alertRing(t, schema.ManifestVersion4)
			alice := s.machine(t, 0, s.configs[0])
			log := s.log(t)
			slot := party.Session{Proto: schema.Propagate, ID: s.configs[0].Manifest.Session}.HeadSlot(0, "bob")
			if err := log.Put(slot.Subject(), partytest.SignHead(slot, test.head)); err != nil {
				t.Fatal(err)
			}
			err := partytest.Run(log, alice)
			var aborted *party.Aborted
			if errors.As(err, &aborted) != test.withdraws || errors.Is(err, schema.ErrDisagree) == test.withdraws {
				t.Errorf("got %v", err)
			}
		})
	}
}
