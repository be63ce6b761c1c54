package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"riskprop/bus/linktest"
	"riskprop/cmd/internal/cluster"
)

// network implements cluster.Network. Each bank has one link to all servers, and each pair of
// servers has a link.
type network struct {
	links     map[linkEnds]*linktest.Link // not modified after the cluster has started
	dead      *linktest.Link
	blackhole string
}

// linkEnds identifies a link: either a bank name and "", or two sorted server names.
type linkEnds [2]string

func newNetwork() (n *network, err error) {
	n = &network{links: make(map[linkEnds]*linktest.Link), dead: linktest.New(linktest.Shape{Cut: true})}
	n.blackhole, err = n.dead.To("")
	return n, err
}

func (n *network) Blackhole() string { return n.blackhole }

func (n *network) Via(from, to, address string) (string, error) {
	ends := linkEnds{min(from, to), max(from, to)}
	if slices.Contains(banks(), from) {
		ends = linkEnds{from}
	}
	if n.links[ends] == nil {
		n.links[ends] = linktest.New(linktest.Shape{})
	}
	return n.links[ends].To(address)
}

// set applies shape to all links of the named bank or server. If reset is true, it also breaks
// their connections.
func (n *network) set(name string, shape linktest.Shape, reset bool) {
	for ends, link := range n.links {
		if slices.Contains(ends[:], name) {
			link.Set(shape)
			if reset {
				link.Reset()
			}
		}
	}
}

func (n *network) close() {
	n.dead.Close()
	for _, link := range n.links {
		link.Close()
	}
}

// linkFault describes a fault to inject into the links of a bank or server.
type linkFault struct {
	name   string
	server bool
	shape  linktest.Shape
	reset  bool
}

const (
	bankRoundTrip = 40 * time.Millisecond
	// longestFault is the maximum duration of a link fault. It exceeds the timeout after which NATS
	// clients and servers drop a silent connection.
	longestFault = 30 * time.Second
)

func linkFaults() []linkFault {
	return []linkFault{
		{name: "a bank's link at 1 Mbit/s", shape: linktest.Shape{Mbit: 1, RoundTrip: bankRoundTrip}},
		{name: "a bank's link at 10 Mbit/s", shape: linktest.Shape{Mbit: 10, RoundTrip: bankRoundTrip}},
		{name: "a bank's link cut", shape: linktest.Shape{Cut: true}},
		{name: "a bank's connections reset", shape: linktest.Shape{Mbit: 100, RoundTrip: bankRoundTrip}, reset: true},
		{name: "a server's routes at 10 Mbit/s", server: true,
			shape: linktest.Shape{Mbit: 10, RoundTrip: bankRoundTrip}},
		{name: "a server's routes cut", server: true, shape: linktest.Shape{Cut: true}},
	}
}

// disturbLinks injects random link faults, one at a time, until ctx is done. It restores the links
// before it returns.
func (c *chaos) disturbLinks(ctx context.Context, random *rand.Rand) {
	upTo := func(limit time.Duration) time.Duration { return time.Duration(random.Int64N(int64(limit))) }
	for faults := linkFaults(); pause(ctx, upTo(longestFault/3)); {
		fault, name := faults[random.IntN(len(faults))], banks()[random.IntN(len(banks()))]
		if fault.server {
			name = cluster.ServerName(random.IntN(len(c.soak.Servers)))
		}
		c.count(faultKind{fault.name, c.soak.phase("")})
		c.soak.network.set(name, fault.shape, fault.reset)
		pause(ctx, upTo(longestFault))
		c.soak.network.set(name, linktest.Shape{}, false)
	}
}
