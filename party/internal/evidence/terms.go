package evidence

import (
	"errors"

	"riskprop/bus"
	"riskprop/party/config"
	"riskprop/schema"
)

// Terms are the terms of a month as a file states them. The events sign their digest.
type Terms struct {
	config.Excerpt
	Absent schema.Members `json:"absent"`
	Events []Event        `json:"events"`
}

// Event is the record with which a member has agreed to begin the session.
type Event struct {
	Subject string `json:"subject"`
	Record  []byte `json:"record"`
}

// Month is the parsed form of [Terms]. No signature has been verified.
type Month struct {
	Terms   config.Terms
	Present *config.Consortium // without the absent members
	Events  []bus.Record
}

// readMonth parses the terms of a file that has some.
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
