package propagate

import (
	"riskprop/crypto/modular"
	"riskprop/party"
)

// sourceCollector collects the ciphertexts of a scores round. It stores them in the order in which
// the next update indexes them (see the flows type), which avoids a second copy.
type sourceCollector struct {
	*setup
	first   []int           // index in sources of each member's first ciphertext
	count   []int           // number of ciphertexts to store from each member
	sources *modular.Buffer // this party's scores (omitted in the first iteration), then the peers' scores
}

// newSourceCollector allocates a collector for this party's and its peers' scores. Peer i sends
// receive[i] scores. If step is 0, the party's own scores are omitted, because they are still
// available in plaintext.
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

// checkedSources returns the collected ciphertexts after checking that those sent by peers are
// invertible modulo N². This party's ciphertexts are products of invertible values and need no
// check. The caller must first have passed every message part to Add.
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
