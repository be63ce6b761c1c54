package blackbox_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate/plain"
	"riskprop/schema"
)

// Each bank restarts with a different hub limit just before its alerts are released. The results
// must still use the original limits.
func TestAlertsKeepTheirHubLimits(t *testing.T) {
	long.NoRace(t)
	ledgers := randomLedgers(t, 3, 20, true)
	for i, l := range ledgers {
		l.Rules.HubLimit = uint32(i)
	}
	s := newSession6(t, ledgers, func(m *schema.PropagateManifest) { m.KeyBits = 256 })
	log := s.until("release")
	for i, l := range ledgers {
		s.configs[i].Ledger = new(*l)
		s.configs[i].Ledger.Rules.HubLimit = uint32(i+1) % 3
	}
	s.checkAgainstPlain(s.finish(s.readers(log)...))
}

// A second copy of a party, with a different hub limit, writes its part before seeing the first
// copy's. It must resolve the conflict by adopting the existing part.
func TestTwinAdoptsTheHubLimit(t *testing.T) {
	s := newSession6(t, randomLedgers(t, 3, 5, true), nil)
	ownPart := func(m *party.Machine) party.Effect {
		for effect := range m.Ready() {
			if effect.Op == party.Append && effect.Slot.To == effect.Slot.From {
				return effect
			}
		}
		panic("no message to itself")
	}
	first := ownPart(s.machine(t, 0, s.configs[0]))
	s.ledgers[0].Rules.HubLimit = 7
	twin := s.machine(t, 0, s.configs[0])
	second := ownPart(twin)
	if err := twin.ResolveConflict(second, first.Data); !errors.Is(err, party.ErrAdopted) {
		t.Fatal(err)
	}
	if slices.Equal(second.Data, first.Data) || !slices.Equal(ownPart(twin).Data, first.Data) {
		t.Error("the parts must differ at first, and then be the same")
	}
}

func TestHubLimitStaysInTheBank(t *testing.T) {
	long.Test(t)
	for _, share := range []uint32{0, 250_000} {
		ledgers := randomLedgers(t, 3, 20, true)
		c := newConsortium(t, []string{"bank00", "bank01", "bank02"}, 512)
		run := func(limit uint32) (*partytest.Log, [][]ledger.Score) {
			ledgers[0] = new(*ledgers[0])
			ledgers[0].Rules.HubLimit = limit
			log, configs := c.log(t), c.configs(ledgers, 1)
			for i := range configs {
				configs[i].Manifest.OpenShare = share
			}
			done, err := c.run(t, log, configs)
			if err != nil {
				t.Fatal(err)
			}
			return log, [][]ledger.Score{done[0].Scores, done[1].Scores}
		}
		logBefore, before := run(0)
		log, after := run(1)
		if slices.Equal(before[0], after[0]) || !slices.Equal(before[1], after[1]) {
			t.Error("the limit must change the bank's own scores, and no others")
		}
		for subject, record := range log.Records {
			if len(record) != len(logBefore.Records[subject]) {
				t.Errorf("%s has another size", subject)
			}
		}
		options := plain.Options{OpenShare: float64(share) / schema.ShareUnit}
		for i, want := range plain.Join(ledgers).Run(options)[0].Scores {
			if got := after[0][i]; got.Local != want.Local || !(math.Abs(got.G-want.G) <= 1e-6) {
				t.Errorf("%+v, want %+v", got, want)
			}
		}
	}
}
