package headorder

import (
	"slices"
	"strings"
)

// dependencies returns, for each head, the sorted indexes of the heads that must precede it. Two
// kinds are proven, by the sender's stream and by its signature:
//
//   - its sender's previous head
//   - the previous round's heads, which its transcript hashes
//
// The others are inferred, since no transcript includes votes or proposals:
//
//   - the votes that ended the previous round
//   - for a vote, the heads of members that neither aborted nor are listed as absent
//   - for a first-round head of an attempt that excludes members, the proposals that fixed its
//     roster
//
// A member can falsify an inferred dependency by adding a head later. Such a dependency is omitted
// if it lies on a cycle, since it could then be met only by breaking proven ones.
func (o *Order) dependencies() [][]int {
	proven, inferred := make([][]int, len(o.heads)), make([][]int, len(o.heads))
	hashed, ended := make(map[roundID][]int), o.excludeAbsent() // by the round that follows
	for id, r := range o.rounds {
		heads, next := o.headsWithout(id, nil)
		hashed[next] = heads
		agreeing := make(map[string][]int) // each member's first vote for a list of absent members
		for _, v := range r.votes {
			if o.isLeftOut(v.head) {
				continue
			}
			inferred[v.head], _ = o.headsWithout(id, slices.Concat(v.absent, r.aborted))
			list, sender := strings.Join(v.absent, ","), o.heads[v.head].sender
			again := slices.ContainsFunc(agreeing[list], func(i int) bool { return o.heads[i].sender == sender })
			if again || !slices.Contains(o.members[id.session], sender) {
				continue
			}
			agreeing[list] = append(agreeing[list], v.head)
			if len(agreeing[list]) == len(o.members[id.session])/2+1 {
				heads, next := o.headsWithout(id, v.absent)
				hashed[next] = heads
				ended[next] = agreeing[list]
			}
		}
	}
	needs := make([][]int, len(o.heads))
	for i, h := range o.heads {
		if !o.isLeftOut(i) {
			proven[i] = slices.Clone(hashed[h.id])
			inferred[i] = append(inferred[i], ended[h.id]...)
		}
		if h.previous >= 0 {
			proven[i] = append(proven[i], h.previous)
		}
		needs[i] = slices.Concat(proven[i], inferred[i])
	}
	component := components(needs)
	for i := range needs {
		acyclic := slices.DeleteFunc(inferred[i], func(needed int) bool { return component[needed] == component[i] })
		needs[i] = append(proven[i], acyclic...)
		slices.Sort(needs[i])
	}
	return needs
}

// components labels the strongly connected components of the graph in which node i has an edge to
// each node in edges[i]. Two nodes get the same label if and only if they lie on a common cycle. It
// uses Tarjan's algorithm on the slices themselves, since a log can have a million heads.
func components(edges [][]int) []int {
	label := make([]int, len(edges)) // 0 until the node's component is complete
	order := make([]int, len(edges)) // position in the search, starting at 1
	var stack []int
	visited := 0
	var visit func(i int) (lowest int)
	visit = func(i int) int {
		visited++
		order[i] = visited
		lowest, base := visited, len(stack)
		stack = append(stack, i)
		for _, next := range edges[i] {
			if order[next] == 0 {
				lowest = min(lowest, visit(next))
			} else if label[next] == 0 {
				lowest = min(lowest, order[next])
			}
		}
		if lowest == order[i] {
			for _, node := range stack[base:] {
				label[node] = lowest
			}
			stack = stack[:base]
		}
		return lowest
	}
	for i := range edges {
		if order[i] == 0 {
			visit(i)
		}
	}
	return label
}
