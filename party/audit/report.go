package audit

import (
	"time"

	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// reportVersion is the format version of [Report]. Increment it when a field is removed or changes
// meaning.
const reportVersion = 1

// Report is the result of [Verify]. The audit command prints it as JSON. Session times come from
// the log and are not signed.
type Report struct {
	Version    int        `json:"version"`
	Holds      bool       `json:"holds"`           // all sessions and any bank data and scores passed verification
	Verdict    string     `json:"verdict"`         // human-readable summary of the result
	Warnings   []string   `json:"warnings"`        // caveats to read before relying on the verdict
	Source     string     `json:"source"`          // names of the audited files or log
	Reader     string     `json:"reader"`          // participant whose view of the log was audited
	Software   string     `json:"software"`        // version of this program
	Protocol   int        `json:"protocol"`        // highest protocol version among the sessions
	Now        time.Time  `json:"now"`             // time of the audit, by the local clock
	Files      []File     `json:"files,omitempty"` // input files and their digests
	Consortium Consortium `json:"consortium"`
	Sessions   []*Session `json:"sessions"` // audited sessions; each key generation precedes its propagation
	Answers    []Answer   `json:"answers"`

	// OtherConsortia lists the remaining consortia if the consortium changed between the audited
	// sessions.
	OtherConsortia []Consortium `json:"other_consortia,omitempty"`

	// Invitation is the fingerprint of the invitation against which the members' keys were checked,
	// if any.
	Invitation string `json:"invitation,omitempty"`

	fullFingerprint string // full fingerprint of that invitation, which the members compare
	live            bool   // the source is a live log, which may still grow
}

// File identifies a file that was audited.
type File struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// Consortium identifies the members that signed a session, and their keys.
type Consortium struct {
	Fingerprint string   `json:"fingerprint"` // consortium fingerprint, not the invitation fingerprint
	Compared    bool     `json:"compared"`    // the keys were checked against a trusted consortium file
	Members     []string `json:"members"`
	Threshold   int      `json:"threshold"` // decryption requires Threshold+1 members
}

// Session is the audit result for one session. The number of scores opened for a member is at most
// its entry in Accounts.
type Session struct {
	Session  string `json:"session"`
	Protocol string `json:"protocol"` // keygen or propagate
	Holds    bool   `json:"holds"`    // the session's log passed verification
	// Unfinished is true if Holds is false because the session has not ended.
	Unfinished   bool            `json:"unfinished,omitempty"`
	Outcome      string          `json:"outcome"`           // description of how the session ended
	Problem      string          `json:"problem,omitempty"` // why and where verification failed
	State        session.State   `json:"state"`
	Code         string          `json:"code,omitempty"` // abort code, such as schema.AbortDeadline
	Began        time.Time       `json:"began"`
	Ended        time.Time       `json:"ended"` // time of the last head or vote
	Parameters   []Parameter     `json:"parameters"`
	History      string          `json:"history"` // transcript hash, for comparison with other copies
	Key          string          `json:"key,omitempty"`
	KeyBits      int             `json:"key_bits,omitempty"`
	Threshold    int             `json:"threshold,omitempty"` // the key's decryption threshold
	Accounts     map[string]int  `json:"accounts,omitempty"`  // number of accounts that each member announced
	Software     []Program       `json:"software"`
	Waits        []Wait          `json:"waits"`
	Without      []string        `json:"without,omitempty"` // members excluded from decrypting the scores
	Left         []string        `json:"left,omitempty"`    // reasons why members left the session
	Contents     Contents        `json:"contents"`
	Findings     []Finding       `json:"findings"`                // ignored, altered or missing records
	MoreFindings int             `json:"more_findings,omitempty"` // number of findings omitted from Findings
	Rounds       []session.Round `json:"rounds"`
	Bank         *Bank           `json:"bank,omitempty"` // set if the session was also replayed as one of the banks

	// NextAttempt is the session that replaces this one if a member withdrew before the scores.
	NextAttempt string `json:"next_attempt,omitempty"`

	// Alerts lists each bank's alert limit and number of released scores, if alert_share is set.
	Alerts []propagate.AlertCount `json:"alerts,omitempty"`

	// KeyVerification says whether the replay has verified the key against malicious members. That
	// limits what they can learn only if the key has at least 2048 bits. It is one of:
	//
	//	passed       the replay has passed every check of the key generation
	//	failed       the replay has reached a check of the key generation that fails
	//	not_reached  the replay stops before either
	//	none         the protocol is older than 7, and does not verify keys
	//
	// It is empty if the session could not be replayed.
	KeyVerification string `json:"key_verification,omitempty"`

	// Ceilings is the maximum number of accounts that each member may announce, where known.
	Ceilings map[string]int `json:"ceilings,omitempty"`

	// Subset is set if the session ran without some of the month's members.
	Subset *Subset `json:"subset,omitempty"`

	// Deviations lists the session's departures from its month's terms, and OtherRuns lists the
	// month's other sessions in which scores were sent. Both require an invitation, and neither
	// affects Holds.
	Deviations []string `json:"deviations,omitempty"`
	OtherRuns  []string `json:"other_runs,omitempty"`

	breach string // how the session violates its month's terms, if it does
	doubts texts  // warnings about the month's terms

	// accusation is set if an abort blamed a member. It holds Outcome without the last sentence, so
	// that a replay as the accusing member can substitute its own conclusion.
	accusation string

	settings string // sentence describing the method and disclosure limits; may be empty
	manifest schema.PropagateManifest

	members  []string
	aborters []string // members that signed an abort at the point where the replay stopped
	opening  bool     // the replay stopped in a decryption round
	voting   bool     // the replay stopped without a result, in a round decided by vote
	status   session.Status
	signed   signed
	stages   []Stage

	encrypting  bool // the replay stopped in the round that encrypts the initial scores
	withholding bool // the replay stopped while members were holding back broadcasts until all heads arrived
}

// Parameter is a field of the session's signed manifest.
type Parameter struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Program is a member's self-reported software version.
type Program struct {
	Party   string `json:"party"`
	Version string `json:"version"`
}

// Wait is the time that the other members spent waiting for one late or absent member.
type Wait struct {
	Party   string  `json:"party"`
	Seconds float64 `json:"seconds"`
	Longest float64 `json:"longest_seconds"`
	Round   string  `json:"round"` // name of the round with the longest wait
}

// Contents counts the records of a session.
type Contents struct {
	Records     int   `json:"records"` // number of records read
	Bytes       int64 `json:"bytes"`
	Sealed      int   `json:"sealed"` // parts encrypted for other readers; only their digests are known
	SealedBytes int64 `json:"sealed_bytes"`
}

// Finding describes an ignored, altered or missing record.
type Finding struct {
	Sequence uint64 `json:"sequence,omitempty"` // position in the log (heads only)
	Subject  string `json:"subject"`
	Party    string `json:"party"` // sender named in the subject
	Text     string `json:"text"`
	Serious  bool   `json:"serious"` // whether the finding makes the session fail verification

	unsigned bool // no valid signature covers the record, so anyone could have written it
}

// Bank is the result of replaying one bank's side of a session.
type Bank struct {
	Party      string `json:"party"`
	Granted    bool   `json:"granted"`        // replayed with a grant, which holds only this session's keys
	Data       string `json:"data,omitempty"` // folder containing the replayed accounts and transactions
	Records    int    `json:"records"`        // number of recomputed records that match the log
	Bytes      int64  `json:"bytes"`
	Difference string `json:"difference,omitempty"` // first mismatch in the records or the data
	OtherData  bool   `json:"other_data,omitempty"` // the supplied data differ from the session's input
	Unscored   int    `json:"unscored"`             // number of paying accounts at the bank that have no score
	// SingleSource counts the accounts that have payers at other member banks, but fewer than two
	// with agreed amounts. Such an account's score could reveal a payer's score. Accounts that are
	// withheld or not selected for opening are not counted.
	SingleSource int     `json:"single_source"`
	Withheld     int     `json:"withheld"`             // number of scores suppressed by the min_sources setting
	NotOpened    int     `json:"not_opened,omitempty"` // scores not released because of open_share or alert_share
	Small        int     `json:"edges_below_min_amount,omitempty"`
	HubLimit     uint32  `json:"hub_limit,omitempty"`
	Peers        []Peer  `json:"peers,omitempty"`
	Scores       *Scores `json:"scores,omitempty"`

	opened     bool // the replay produced scores
	margin     bool // the replay used margin.csv
	reconciled bool // transactions were matched under ledger.Rules.Reconcile
}

// Peer summarizes the matching of edges with another bank. An edge is the sum of the payments from
// one account to another in one period.
type Peer struct {
	Peer          string `json:"peer"`
	Agreed        int    `json:"agreed"`
	OnlyHere      int    `json:"only_here"`
	OnlyThere     int    `json:"only_there"`
	AmountsDiffer int    `json:"amounts_differ"`
	LeftOut       int    `json:"left_out"`  // edges that either bank excluded under the session's rules
	InMargin      int    `json:"in_margin"` // edges that one bank booked in the period and the other just outside it
}

// Scores is the result of checking the bank's scores against the replay.
type Scores struct {
	Accounts   int    `json:"accounts"`
	File       string `json:"file,omitempty"`       // scores file that was compared, if any
	Difference string `json:"difference,omitempty"` // first mismatch found
	// NotChecked lists the columns that were ignored because riskprop does not write them.
	NotChecked []string `json:"not_checked,omitempty"`
}

// Answer pairs a standard audit question with its answer.
type Answer struct {
	Question string   `json:"question"`
	From     string   `json:"from"` // source of the answer: "from the log" or "with the bank"
	Text     []string `json:"text"`
}
