package propagate

import (
	"encoding/json"
	"fmt"
	"iter"

	"riskprop/crypto/ladder"
	"riskprop/party"
)

// AlertCount holds a bank's alert statistics, which are visible to anyone who can read the log.
// They include reported and withheld accounts, which can be chosen but get no joint score.
type AlertCount struct {
	Bank     string `json:"bank"`
	Accounts int    `json:"accounts"` // number of accounts that the bank announced
	Budget   int    `json:"budget"`   // maximum number of alerts: alert_share of Accounts, rounded up
	Released int    `json:"released"` // number of accounts chosen: Budget, or at most that before version 5

	// Sessions of versions 3 and 4 lower a threshold step by step. Crowded is the number of accounts
	// that newly qualified in the step that first exceeded Budget, and Tied the number that lost a
	// tie-break. Version 5 reveals neither, so both are 0, and are omitted from JSON.
	Crowded int `json:"crowded"`
	Tied    int `json:"tied"`

	ranked bool // the session has version 5
}

// MarshalJSON implements [json.Marshaler].
func (c AlertCount) MarshalJSON() ([]byte, error) {
	type fields AlertCount // without this method
	if !c.ranked {
		return json.Marshal(fields(c))
	}
	return json.Marshal(struct {
		fields
		Crowded int `json:"crowded,omitzero"`
		Tied    int `json:"tied,omitzero"`
	}{fields: fields(c)})
}

// choice is the public result of one owner's search for alerts.
type choice struct {
	positions []uint32
	misfit    func(numbers []uint64) int // see [ladder.Ranking.Misfit]
	count     AlertCount                 // only the fields that depend on the kind of search
}

// release is the round that publicly opens the masks of the chosen alerts; see PROTOCOL.md, section
// 4.6. Only the owner has the masked values, so only it learns the scores.
type release struct {
	*alertState
	circuit ladder.Circuit // this party's shares of the masks; zero for an auditor
	choices []choice       // by owner
}

// masksSize returns the total size in bytes of the masks revealed for the members with roster
// indexes in [0, owners).
func (r *release) masksSize(owners int) (size int) {
	for _, c := range r.choices[:owners] {
		size += r.alertValueBits() * ladder.Size(len(c.positions))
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
	for owner, c := range r.choices {
		for bit := range r.alertValueBits() {
			shares = append(shares, r.ownerSlice(owner, r.circuit.Mask(bit)).Gather(c.positions))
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
	for owner, c := range r.choices {
		c.count.Bank = r.Roster.Member(owner).Name
		c.count.Accounts = r.announced[owner]
		c.count.Budget = r.Manifest.Budget(c.count.Accounts)
		c.count.Released = len(c.positions)
		done.Report.Alerts = append(done.Report.Alerts, c.count)
	}
	if in.Self < 0 {
		return done, nil
	}
	masks = masks[r.masksSize(in.Self):r.masksSize(in.Self+1)]
	chosen := r.choices[in.Self].positions
	numbers := make([]uint64, len(chosen))
	for i, position := range chosen {
		numbers[i] = (r.masked[position] + ladder.Number(masks, i, r.alertValueBits())) % (1 << r.alertValueBits())
	}
	done.Scores, done.Err = r.alertsOf(r.choices[in.Self], numbers)
	return done, nil
}
