package propagate

import (
	"riskprop/crypto/modular"
	"riskprop/party"
)

// sourceCollector collects the ciphertexts of a scores round. It stores each directly at its source
// index (see flows), so that the next step needs no second copy.
type sourceCollector struct {
	*setup
	first   []int           // index in sources of each member's first ciphertext
	count   []int           // number of ciphertexts to store from each member
	sources *modular.Buffer // this party's scores (omitted in step 0), then the peers' scores
}

// newSourceCollector allocates a collector for receive[i] scores from each peer i, plus this
// party's own. In step 0 its own are omitted, because it has them in plaintext.
func newSourceCollector(s *setup, step int, receive []int) *sourceCollector {
	c := &sourceCollector{setup: s, first: make([]int, s.n), count: make([]int, s.n)}
	if step > 0 {
		c.count[s.self] = s.accounts()
	}
	total := c.count[s.self]
	for member, count := range receive {
		if member != s.self {
			c.first[member], c.count[member] = total, count
			total += count
		}
	}
	c.sources = s.Key.Ring().Buffer(total)
	return c
}

// Add implements party.Collector.
func (c *sourceCollector) Add(message party.Message, first int, data []byte) error {
	if message.From == c.self && c.count[c.self] == 0 {
		return nil
	}
	v, err := c.decode(data)
	if err != nil {
		return err
	}
	c.sources.Put(c.first[message.From]+first, v)
	return nil
}

// checkedSources returns the collected ciphertexts after checking that the peers' are units
// (invertible modulo N²). This party's own are products of units and need no check. All parts must
// have been added.
func (c *sourceCollector) checkedSources() (*modular.Vector, error) {
	sources := c.sources.Vector()
	for member, first := range c.first {
		if member == c.self {
			continue
		}
		if err := c.Key.Check(sources.Slice(first, first+c.count[member])); err != nil {
			return nil, &party.Fault{Member: member, Private: true, Err: err}
		}
	}
	return sources, nil
}
