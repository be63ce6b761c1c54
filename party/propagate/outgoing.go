package propagate

import (
	"cmp"
	"slices"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/schema"
)

// outgoing makes the messages to the other members in a round of scores. An account is
// re-randomized once, for the first part that has it, and later parts get the same bytes. So a
// part can be computed while those before it are still under way.
type outgoing struct {
	*agreed
	step   int
	send   [][]int // by member: accounts
	slots  []slot  // by account
	scores []byte  // encoded; as computed until they are first sent, and then as they were sent
}

// slot says where the score of an account is kept.
type slot struct {
	position int32 // in scores
	first    int32 // the turn of the first part that has it, or -1 if nobody needs it
}

// newOutgoing makes room for the accounts that send lists by member.
func newOutgoing(a *agreed, step int, send [][]int) *outgoing {
	o := &outgoing{agreed: a, step: step, send: send, slots: make([]slot, a.accounts())}
	for account := range o.slots {
		o.slots[account].first = -1
	}
	count := 0
	for member, accounts := range send {
		for i, account := range accounts {
			if turn := o.turn(member, i); o.slots[account].first < 0 {
				o.slots[account] = slot{int32(count), turn}
				count++
			} else {
				o.slots[account].first = min(o.slots[account].first, turn)
			}
		}
	}
	o.scores = make([]byte, count*a.width())
	return o
}

// turn returns when the part with element i of the message to a member is sent. Members take turns,
// so that each can download all along, and the upload keeps step with the re-randomizing.
func (o *outgoing) turn(member, i int) int32 { return int32(i/schema.PerPart(o.width())*o.n + member) }

// score returns the memory for the score of an account that some member needs.
func (o *outgoing) score(account int) []byte {
	return o.scores[int(o.slots[account].position)*o.width():][:o.width()]
}

// keep takes the encoded scores of accounts first, first+1, …, and keeps those that others need.
func (o *outgoing) keep(first int, data []byte) {
	for i := range len(data) / o.width() {
		if o.slots[first+i].first >= 0 {
			copy(o.score(first+i), data[i*o.width():])
		}
	}
}

// gather returns the encoded scores of some accounts.
func (o *outgoing) gather(accounts []int) []byte {
	data := make([]byte, 0, len(accounts)*o.width())
	for _, account := range accounts {
		data = append(data, o.score(account)...)
	}
	return data
}

// kept returns the scores of some accounts that have not been sent yet.
func (o *outgoing) kept(accounts []int) *modular.Vector {
	return o.ownCiphertexts(o.gather(accounts))
}

// unsent returns the accounts of a part that no earlier part has.
func (o *outgoing) unsent(p part) (accounts []int) {
	turn := o.turn(p.to, p.first)
	for _, account := range o.send[p.to][p.first:p.end] {
		if o.slots[account].first == turn {
			accounts = append(accounts, account)
		}
	}
	return accounts
}

// sendAll yields the messages to all other members: the current scores with noise, re-randomized.
func (o *outgoing) sendAll(s *party.Secrets, current func(accounts []int) *modular.Vector,
	yield func(party.Chunk, error) bool) {
	var parts []part
	for to, accounts := range o.send {
		parts = append(parts, split(to, s.Restored(to), len(accounts), o.width())...)
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(o.turn(a.to, a.first), o.turn(b.to, b.first)) })
	rerandomized := func(p part) []byte {
		accounts := o.unsent(p)
		account := func(i int) int { return accounts[i] }
		v := o.unmark(s, account, o.blur(s, o.step, current(accounts), account))
		return o.rerandomize(randomizerStreams(s, account), v).Append(nil)
	}
	for p, data := range computed(parts, o.ahead(), rerandomized) {
		all := o.send[p.to][p.first:p.end]
		accounts := all
		if p.restored == nil {
			accounts = o.unsent(p)
		}
		for i, account := range accounts {
			copy(o.score(account), data[i*o.width():])
		}
		if len(accounts) < len(all) {
			data = o.gather(all)
		}
		if !yield(party.Chunk{To: p.to, Data: data}, nil) {
			return
		}
	}
}
