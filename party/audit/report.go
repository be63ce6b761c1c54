package audit

import (
	"time"

	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

// reportVersion is that of [Report]. It rises when a field changes its meaning or goes away.
const reportVersion = 1

// Report is the result of [Verify]; the command audit prints it as JSON. Times are those of the
// log, which nobody has signed.
type Report struct {
	Version    int        `json:"version"`
	Holds      bool       `json:"holds"`           // the log of every session; with the bank, its data and scores too
	Verdict    string     `json:"verdict"`         // the same in a sentence
	Warnings   []string   `json:"warnings"`        // what people should know before they rely on it
	Source     string     `json:"source"`          // the files, or the log, that were audited
	Reader     string     `json:"reader"`          // who could read what was audited
	Software   string     `json:"software"`        // version of this program
	Protocol   int        `json:"protocol"`        // the highest protocol of the sessions
	Now        time.Time  `json:"now"`             // by the clock of this machine
	Files      []File     `json:"files,omitempty"` // that were read, with their digests
	Consortium Consortium `json:"consortium"`
	Sessions   []*Session `json:"sessions"` // a key generation comes before the propagation that uses its key
	Answers    []Answer   `json:"answers"`

	// OtherConsortia are those of further sessions, if the files span a change of the consortium.
	OtherConsortia []Consortium `json:"other_consortia,omitempty"`

	// Invitation is the fingerprint of the invitation with which the keys were compared, if any.
	Invitation string `json:"invitation,omitempty"`

	live bool // a log was read, which may go on, and not a file
}

// File identifies a file that was audited.
type File struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// Consortium is who has signed, and with which keys.
type Consortium struct {
	Fingerprint string   `json:"fingerprint"` // not that of an invitation
	Compared    bool     `json:"compared"`    // the public file was given, and not only taken from the evidence
	Members     []string `json:"members"`
	Threshold   int      `json:"threshold"` // so many members together cannot decrypt; one more can
}

// Session is what the audit has found about a session.
type Session struct {
	Session      string          `json:"session"`
	Protocol     string          `json:"protocol"`             // keygen or propagate
	Holds        bool            `json:"holds"`                // the log of the session does
	Unfinished   bool            `json:"unfinished,omitempty"` // it does not hold because it has not ended
	Outcome      string          `json:"outcome"`              // how it ended, in a sentence
	Problem      string          `json:"problem,omitempty"`    // why it does not hold, and where
	State        session.State   `json:"state"`
	Code         string          `json:"code,omitempty"` // of the abort; see schema.AbortDeadline
	Began        time.Time       `json:"began"`
	Ended        time.Time       `json:"ended"` // the last head or vote
	Parameters   []Parameter     `json:"parameters"`
	History      string          `json:"history"` // digest of all heads that count, to be compared with other copies
	Key          string          `json:"key,omitempty"`
	KeyBits      int             `json:"key_bits,omitempty"`
	Threshold    int             `json:"threshold,omitempty"` // of the key
	Accounts     map[string]int  `json:"accounts,omitempty"`  // announced by each member: no more scores were opened
	Software     []Program       `json:"software"`
	Waits        []Wait          `json:"waits"`
	Without      []string        `json:"without,omitempty"` // members without which the scores were opened
	Left         []string        `json:"left,omitempty"`    // why some of them have left
	Contents     Contents        `json:"contents"`
	Findings     []Finding       `json:"findings"`                // records that count for nothing, or are missing
	MoreFindings int             `json:"more_findings,omitempty"` // that are not listed
	Rounds       []session.Round `json:"rounds"`
	Bank         *Bank           `json:"bank,omitempty"` // with the bank

	// Alerts has, with alert_share, the cap of each bank and how much was released for it.
	Alerts []propagate.AlertCount `json:"alerts,omitempty"`

	// Ceilings has the most accounts that each member may announce, if the audit knows of any.
	Ceilings map[string]int `json:"ceilings,omitempty"`

	// Subset is set if the session left out some members of its month.
	Subset *Subset `json:"subset,omitempty"`

	// With an invitation, Deviations say how the session departs from the terms of its month, and
	// OtherRuns names the month's further sessions in which scores were sent. Neither affects Holds.
	Deviations []string `json:"deviations,omitempty"`
	OtherRuns  []string `json:"other_runs,omitempty"`

	breach string // how it breaks the terms of its month
	doubts texts  // about those terms

	// accusation is the outcome of an abort that blames a member, without the last sentence. A
	// replay of the accuser's side replaces that sentence with what it finds.
	accusation string

	settings string // see session.Description.Settings
	manifest schema.PropagateManifest

	members []string
	enders  []string // members that have signed the end, if there is no result
	opening bool     // the replay has stopped in a round in which the members decrypt
	voting  bool     // the replay has stopped without a result, in a round that votes decide
	status  session.Status
	signed  signed
	stages  []Stage

	encrypting  bool // the replay has stopped in the first round of scores
	withholding bool // the replay has stopped in a round whose broadcasts wait for a missing head
}

// Parameter is a field of the manifest, which all members have signed.
type Parameter struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Program is the version of a member's program, as it says itself.
type Program struct {
	Party   string `json:"party"`
	Version string `json:"version"`
}

// Wait is how long all others have waited for a member that was the last one in a round.
type Wait struct {
	Party   string  `json:"party"`
	Seconds float64 `json:"seconds"`
	Longest float64 `json:"longest_seconds"`
	Round   string  `json:"round"` // of the longest wait
}

// Contents counts the records of a session.
type Contents struct {
	Records     int   `json:"records"` // that were read
	Bytes       int64 `json:"bytes"`
	Sealed      int   `json:"sealed"` // parts for others, of which only the signed digest is known
	SealedBytes int64 `json:"sealed_bytes"`
}

// Finding is a record that is not as it should be.
type Finding struct {
	Sequence uint64 `json:"sequence,omitempty"` // of a head, in the log's order
	Subject  string `json:"subject"`
	Party    string `json:"party"` // under whose name it stands
	Text     string `json:"text"`
	Serious  bool   `json:"serious"` // the session does not hold if it has gone on with that

	unsigned bool // anybody may have written it
}

// Bank is what the replay of a bank's side has found.
type Bank struct {
	Party        string  `json:"party"`
	Granted      bool    `json:"granted"`        // with the keys of this session alone
	Data         string  `json:"data,omitempty"` // folder with the accounts and transactions that were used
	Records      int     `json:"records"`        // computed again, and equal
	Bytes        int64   `json:"bytes"`
	Difference   string  `json:"difference,omitempty"` // the first one, in a record or in the data
	OtherData    bool    `json:"other_data,omitempty"` // the data are not those with which the bank has taken part
	Unscored     int     `json:"unscored"`             // own accounts that pay others and have no score
	SingleSource int     `json:"single_source"`        // accounts with a single foreign source
	Withheld     int     `json:"withheld"`             // accounts whose scores min_sources has kept closed
	NotOpened    int     `json:"not_opened,omitempty"` // accounts that open_share or alert_share has kept closed
	Small        int     `json:"edges_below_min_amount,omitempty"`
	HubLimit     uint32  `json:"hub_limit,omitempty"`
	Peers        []Peer  `json:"peers,omitempty"`
	Scores       *Scores `json:"scores,omitempty"`

	opened     bool // the replay has come to scores
	margin     bool // the replay has used margin.csv
	reconciled bool // by the matching rules of protocol 5
}

// Peer counts the transactions with another bank.
type Peer struct {
	Peer          string `json:"peer"`
	Agreed        int    `json:"agreed"`
	OnlyHere      int    `json:"only_here"`
	OnlyThere     int    `json:"only_there"`
	AmountsDiffer int    `json:"amounts_differ"`
	LeftOut       int    `json:"left_out"`  // by the rules of the session
	InMargin      int    `json:"in_margin"` // listed by one bank in the period, and by the other in its margin
}

// Scores is what the replay says of the bank's scores.
type Scores struct {
	Accounts   int    `json:"accounts"`
	File       string `json:"file,omitempty"`       // that was compared
	Difference string `json:"difference,omitempty"` // the first one
	// NotChecked are columns of the file that riskprop does not write.
	NotChecked []string `json:"not_checked,omitempty"`
}

// Answer is the answer to a question of an auditor.
type Answer struct {
	Question string   `json:"question"`
	From     string   `json:"from"` // "from the log", or "with the bank"
	Text     []string `json:"text"`
}
