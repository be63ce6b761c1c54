package config

import (
	"time"

	"riskprop/party/dates"
	"riskprop/schema"
)

// Monthly says how a bank gets from its exports to the data of a month.
type Monthly struct {
	Exports string // folder with a folder for each month, such as 2026-11
	Mapping string // file
	Labels  string // the one file of outcomes

	Learn       bool     // initial scores come from a model of past reports
	HideReports bool     // a reported account sends the model's score, not 1
	TrainOn     []string // more labels that mark reported accounts
	Experience  string   // folder with other banks' experience files; empty: none

	Alerts int // open alerts in a report; 0: the default
}

// MaxAlerts is the most open alerts in a report, beyond which a browser is of no use.
const MaxAlerts = 5000

// monthly reads the fields below monthly of a party.
func (m *mapping) monthly() *Monthly {
	settings := &Monthly{
		Exports: m.path("exports"), Mapping: m.path("mapping"), Labels: inAnyFormat(m.path("labels")),
		Learn:       m.flag("learn"),
		HideReports: m.choice("reports", "hidden", "visible") == "hidden",
		Experience:  m.pathOr("experience"),
	}
	if settings.Learn && !m.has("reports") {
		m.refuse("learn", "other banks can infer reports from the scores: add reports: hidden, or reports: visible")
	}
	if m.has("train_on") {
		settings.TrainOn = m.texts("train_on", schema.MaxKinds, func(string) error { return nil })
	}
	if m.has("alerts") {
		settings.Alerts = int(m.count("alerts", MaxAlerts))
	}
	return settings
}

// invited reads the field invitation of a party, which supplies the consortium, and the defaults
// of servers, log and ca.
func (m *mapping) invited(p *Party) {
	m.exclude("the invitation already defines the consortium: remove the line", "consortium")
	m.exclude("the invitation decides this for all parties: remove the line", "shared_account")
	p.Consortium = m.path("invitation")
	if m.doc.err != nil {
		return
	}
	v, err := Load(p.Consortium, ParseInvitation)
	if err != nil {
		m.refuse("invitation", err.Error()+"; restore this file from a copy of the last invitation that this "+
			"party accepted")
		return
	}
	t := v.terms(lastMonth)
	p.Invitation = v
	p.Servers = t[serversSection].servers
	p.SharedAccount = t[serversSection].sharedAccount
	p.AllowNonTLS = t[serversSection].allowNonTLS
	p.Log = v.logOf(dates.Month(time.Now()))
	if !m.has("log") {
		v.suppliedLog = p.Log
	}
	if p.CA == "" && len(t[caSection].data) > 0 {
		p.CA = p.Consortium
	}
}
