package propagate

import (
	"fmt"
	"iter"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/party"
)

// AlertCount holds a bank's alert statistics, which are visible to anyone who can read the log.
type AlertCount struct {
	Bank     string `json:"bank"`
	Accounts int    `json:"accounts"` // number of accounts that the bank announced
	Budget   int    `json:"budget"`   // maximum number of alerts: alert_share of Accounts, rounded up
	Released int    `json:"released"` // number of scores released, at most Budget
	Crowded  int    `json:"crowded"`  // accounts, released or not, flagged by the first comparison to exceed Budget
	Tied     int    `json:"tied"`     // unreleased accounts with nearly the same value as a released one
}

// flags is a round that publicly opens the comparison results for one step of every owner's
// [ladder.Descent]; see PROTOCOL.md, section 4.6. All parties compute the descents from the log, so
// an owner cannot choose what is opened.
//
// The round requires all members, because detecting a forged share takes t+1 honest shares. With
// forged shares, a member could keep every position a candidate until all its bits were revealed.
type flags struct {
	*alertState
	circuit  ladder.Circuit   // zero for an auditor
	descents []ladder.Descent // state of each owner's alert search
	step     int              // current descent step, starting at 0
}

// openingPlan returns the plan of a round in which every member broadcasts its share of a vector
// with size bytes per bit plane.
func (r *flags) openingPlan(name string, about party.About, size int) party.Plan {
	messages := party.EachToAll(r.n, ladder.Word, r.sharing.Planes()*size/ladder.Word)
	return party.Plan{Name: name, About: about, Phase: Opening, Messages: messages}
}

// broadcast yields the concatenated shares as one message to all members.
func broadcast(shares []ladder.Vector) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		yield(party.Chunk{To: party.Everybody, Data: ladder.Concat(shares...).Bytes()}, nil)
	}
}

func (r *flags) Plan() party.Plan {
	about := party.About{
		Summary: "shares of comparisons",
		Purpose: "The banks reveal which shuffled scores exceed a threshold, to narrow down each bank's alerts.",
		Public:  "shares of comparison results",
	}
	size := 0
	for _, d := range r.descents {
		size += ladder.Size(len(d.Candidates))
	}
	plan := r.openingPlan(fmt.Sprintf("flags.%d", r.step+1), about, size)
	plan.Search, plan.Rest = true, []string{"release"}
	return plan
}

func (r *flags) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	var shares []ladder.Vector
	for owner, d := range r.descents {
		shares = append(shares, r.ownerSlice(owner, r.circuit.Flags(d.Rung())).Gather(d.Candidates))
	}
	return broadcast(shares)
}

func (r *flags) Next(in party.Inbox) (party.Round, error) {
	opened, err := r.sharing.Open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	next := &flags{r.alertState, r.circuit, slices.Clone(r.descents), r.step + 1}
	for owner, d := range r.descents {
		if !d.Done() {
			next.descents[owner] = d.Next(func(i int) bool { return ladder.Bit(opened, i) == 1 })
			opened = opened[ladder.Size(len(d.Candidates)):]
		}
	}
	if slices.ContainsFunc(next.descents, func(d ladder.Descent) bool { return !d.Done() }) {
		return next, nil
	}
	return &release{next}, nil
}

// release is the round that publicly opens the masks of the chosen alerts; see PROTOCOL.md, section
// 4.6. Only the owner has the masked values, so only it learns the scores.
type release struct{ *flags }

// masksSize returns the size, in bytes per bit plane, of the masks opened for members 0 to
// owners-1.
func (r *release) masksSize(owners int) (size int) {
	for _, d := range r.descents[:owners] {
		size += r.alertValueBits() * ladder.Size(len(d.Chosen))
	}
	return size
}

func (r *release) Plan() party.Plan {
	about := party.About{
		Summary: "shares of the alerts' masks",
		Purpose: "The banks reveal the masks of the alerts, with which only their owner can read those scores.",
		Public:  "shares of masks",
	}
	plan := r.openingPlan("release", about, r.masksSize(r.n))
	plan.Majority = true
	return plan
}

func (r *release) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	var shares []ladder.Vector
	for owner, d := range r.descents {
		for bit := range r.alertValueBits() {
			shares = append(shares, r.ownerSlice(owner, r.circuit.Mask(bit)).Gather(d.Chosen))
		}
	}
	return broadcast(shares)
}

func (r *release) Next(in party.Inbox) (party.Round, error) {
	// Votes do not list a member that left without a head, so the voters may have used a share that
	// is missing here. Aborting gives a malicious party no more power than sending a forged share
	// would.
	if in.Lost != 0 {
		return nil, fmt.Errorf("%w: the log may lack a member's share", party.ErrSplit)
	}
	masks, err := r.sharing.Open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	done := r.newDone(in)
	for owner, d := range r.descents {
		accounts := r.announced[owner]
		done.Report.Alerts = append(done.Report.Alerts, AlertCount{
			Bank: r.Roster.Member(owner).Name, Accounts: accounts, Budget: r.Manifest.Budget(accounts),
			Released: len(d.Chosen), Crowded: d.Crowded, Tied: d.Tied,
		})
	}
	if in.Self < 0 {
		return done, nil
	}
	masks = masks[r.masksSize(in.Self):r.masksSize(in.Self+1)]
	chosen := r.descents[in.Self].Chosen
	numbers := make([]uint64, len(chosen))
	for i, position := range chosen {
		numbers[i] = (r.masked[position] + ladder.Number(masks, i, r.alertValueBits())) % (1 << r.alertValueBits())
	}
	done.Scores, done.Err = r.alertsOf(r.descents[in.Self], numbers)
	return done, nil
}
