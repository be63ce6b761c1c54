package propagate

import (
	"cmp"
	"slices"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/schema"
)

// outgoing builds the messages to peers in a scores round. Each score is re-randomized once, for
// the first part that contains it, and later parts reuse those bytes. This lets a part be computed
// while earlier ones are still in progress.
type outgoing struct {
	*agreed
	step   int
	send   [][]int // local accounts whose scores go to each member
	slots  []slot  // location of each account's score
	scores []byte  // encoded ciphertexts; each is replaced by its re-randomized form when first sent
}

// slot records where an account's score is stored and when it is first sent.
type slot struct {
	position int32 // ciphertext index in outgoing.scores
	first    int32 // send order of the first part containing the score, or -1 if it is never sent
}

// newOutgoing allocates storage for each distinct account in send, which is indexed by recipient.
func newOutgoing(a *agreed, step int, send [][]int) *outgoing {
	o := &outgoing{agreed: a, step: step, send: send, slots: make([]slot, a.accounts())}
	for account := range o.slots {
		o.slots[account].first = -1
	}
	count := 0
	for member, accounts := range send {
		for i, account := range accounts {
			if turn := o.sendOrder(member, i); o.slots[account].first < 0 {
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

// sendOrder returns the sort key of the part containing element i of the message to member.
// Recipients are served round-robin, so that all can download continuously and uploading keeps pace
// with re-randomization.
func (o *outgoing) sendOrder(member, i int) int32 {
	return int32(i/schema.PerPart(o.width())*o.n + member)
}

// score returns the slice of o.scores for account, which must appear in o.send.
func (o *outgoing) score(account int) []byte {
	return o.scores[int(o.slots[account].position)*o.width():][:o.width()]
}

// keep copies the scores that peers need from data to o.scores. The data slice holds the encoded
// scores of accounts first, first+1, and so on.
func (o *outgoing) keep(first int, data []byte) {
	for i := range len(data) / o.width() {
		if o.slots[first+i].first >= 0 {
			copy(o.score(first+i), data[i*o.width():])
		}
	}
}

// gather concatenates the encoded scores of accounts.
func (o *outgoing) gather(accounts []int) []byte {
	data := make([]byte, 0, len(accounts)*o.width())
	for _, account := range accounts {
		data = append(data, o.score(account)...)
	}
	return data
}

// kept decodes the stored scores of accounts, which must not have been sent yet.
func (o *outgoing) kept(accounts []int) *modular.Vector {
	return o.ownCiphertexts(o.gather(accounts))
}

// unsent returns the accounts in p that appear in no earlier part.
func (o *outgoing) unsent(p part) (accounts []int) {
	turn := o.sendOrder(p.to, p.first)
	for _, account := range o.send[p.to][p.first:p.end] {
		if o.slots[account].first == turn {
			accounts = append(accounts, account)
		}
	}
	return accounts
}

// sendAll adds noise to the current scores, re-randomizes them and yields the messages to all
// peers.
func (o *outgoing) sendAll(s *party.Secrets, current func(accounts []int) *modular.Vector,
	yield func(party.Chunk, error) bool) {
	var parts []part
	for to, accounts := range o.send {
		parts = append(parts, split(to, s.Restored(to), len(accounts), o.width())...)
	}
	slices.SortFunc(parts, func(a, b part) int {
		return cmp.Compare(o.sendOrder(a.to, a.first), o.sendOrder(b.to, b.first))
	})
	rerandomized := func(p part) []byte {
		accounts := o.unsent(p)
		account := func(i int) int { return accounts[i] }
		v := o.unmark(s, account, o.addNoise(s, o.step, current(accounts), account))
		return o.rerandomize(randomizerStreams(s, account), v).Append(nil)
	}
	for p, data := range computeParts(parts, o.ahead(), rerandomized) {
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
