package evidence

import (
	"errors"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/schema"
)

// Terms are a month's terms as stored in an evidence file. The members' signed Events contain the
// digest of the terms.
type Terms struct {
	config.Excerpt
	Absent schema.Members `json:"absent"`
	Events []Event        `json:"events"`
}

// Event is the signed record in which a member agreed to start the session.
type Event struct {
	Subject string `json:"subject"`
	Record  []byte `json:"record"`
}

// Month is the parsed form of [Terms]. No signature has been verified.
type Month struct {
	Terms   config.Terms
	Present *config.Consortium // the consortium without its absent members
	Events  []bus.Record
}

// readMonth parses f.Terms, which must not be nil.
func (f *File) readMonth() (*Month, error) {
	terms, err := f.Terms.Excerpt.Terms(f.Consortium)
	if err != nil {
		return nil, err
	}
	if len(f.Sessions) != 1 || f.Sessions[0].Protocol != schema.Propagate {
		return nil, errors.New("the file must contain exactly one session, a propagation")
	}
	if n := len(f.Consortium.Members); len(f.Terms.Events) > n || !f.Terms.Absent.Within(n) {
		return nil, errors.New("they refer to more members than the consortium has")
	}
	m := &Month{Terms: terms}
	for _, e := range f.Terms.Events {
		m.Events = append(m.Events, bus.Record{Subject: e.Subject, Data: e.Record})
	}
	m.Present, err = terms.Subset(f.Terms.Absent)
	return m, err
}
