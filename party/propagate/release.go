package propagate

import (
	"fmt"
	"iter"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/party"
)

// AlertCount holds a bank's alert statistics, which are visible to anyone who can read the log.
// They include reported and withheld accounts, which can be chosen but get no joint score.
type AlertCount struct {
	Bank     string `json:"bank"`
	Accounts int    `json:"accounts"` // number of accounts that the bank announced
	Budget   int    `json:"budget"`   // maximum number of alerts: alert_share of Accounts, rounded up
	Released int    `json:"released"` // number of accounts chosen, at most Budget
	// The search for alerts lowers a threshold step by step. Crowded is the number of accounts,
	// released or not, that newly qualified in the step that first exceeded Budget. It is 0 if no
	// step did.
	Crowded int `json:"crowded"`
	Tied    int `json:"tied"` // number of accounts not released because they lost a tie-break
}

// flags is a round that reveals which of each bank's shuffled scores reach a threshold. It is one
// step of the bank's search for alerts; see [ladder.Descent] and PROTOCOL.md, section 4.6. All
// parties compute the search state from the log, so no bank chooses which bits are opened. A bank
// that cheats can still choose the values whose bits they are, and so learn scores sent to it.
//
// The round requires all members, because detecting a forged share takes t+1 honest shares. An
// undetected forger could keep the scores in the search until all their bits were revealed.
type flags struct {
	*alertState
	circuit  ladder.Circuit   // this party's shares of the comparison results; zero for an auditor
	descents []ladder.Descent // state of each owner's alert search
	step     int              // current step of the alert search, starting at 0
}

// openingPlan returns the plan of a round in which every member broadcasts its share of a secret
// bit vector. The size argument is the length of the secret vector in bytes.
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

// masksSize returns the total size in bytes of the masks revealed for the members with roster
// indexes in [0, owners).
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
	// Abort if a member was dropped because of a split view and has no head in this round. The
	// votes that complete the round (PROTOCOL.md, section 1.6) do not list such a member as absent,
	// so others may have used a share that is missing here. A malicious party gains nothing from
	// this, since it could also force an abort by forging a share.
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
