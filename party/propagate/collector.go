package propagate

import (
	"riskprop/crypto/modular"
	"riskprop/party"
)

// sourceCollector takes over the ciphertexts of a round of scores. It puts each of them where the
// next step needs it, in the order of flows. So a party holds them only once.
type sourceCollector struct {
	*setup
	first   []int           // by member: the number of its first source
	count   []int           // by member
	sources *modular.Buffer // begins with the scores of the party's own accounts, except in step 0
}

// newSourceCollector makes room for the scores that each member sends in a step. The party's own
// need none in step 0, where it has them in the clear.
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

// checked returns the sources, after checking that those of other members are units. The party's
// own are products of units. All of them must have been added.
func (c *sourceCollector) checked() (*modular.Vector, error) {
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
