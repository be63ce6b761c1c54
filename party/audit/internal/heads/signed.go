package heads

import (
	"fmt"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/session"
	"riskprop/schema"
)

// SignedTerms groups a session's members by the digest of the terms they signed. For each member,
// it uses the last [schema.MonthStarting] event that precedes the member's first head. The records
// come from client.Starts or from an exported file.
func SignedTerms(records []bus.Record, named party.Session) map[[32]byte]schema.Members {
	var begun schema.Members
	last := make(map[int][32]byte) // latest terms digest of each member
	for _, r := range records {
		record, err := schema.Open(r.Subject, r.Data, named.Roster)
		if err != nil || record.Head == nil || begun.Has(record.Sender) {
			continue
		}
		switch e := record.Head.Month; {
		case e == nil:
			begun |= 1 << record.Sender
		case e.State == schema.MonthStarting && e.Session == named.ID:
			last[record.Sender] = e.Terms
		}
	}
	signers := make(map[[32]byte]schema.Members)
	for member, digest := range last {
		signers[digest] |= 1 << member
	}
	return signers
}

// Excess describes the first member that announced more accounts than its ceiling, or returns "" if
// none did.
func Excess(s *session.Description, ceilings map[string]int) string {
	for _, name := range s.Roster.Names() {
		if ceiling, agreed := ceilings[name]; agreed && s.Accounts[name] > ceiling {
			return fmt.Sprintf("%s has announced %d accounts, and its agreed ceiling is %d",
				name, s.Accounts[name], ceiling)
		}
	}
	return ""
}
