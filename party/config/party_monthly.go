package config

import (
	"time"

	"riskprop/party/dates"
	"riskprop/schema"
)

// Monthly configures how a bank's exports are converted into each month's data.
type Monthly struct {
	Exports string // folder with one subfolder per month, such as 2026-11
	Mapping string // path of the mapping file
	Labels  string // path of the file of alert outcomes, shared by all months

	Learn       bool     // derive initial scores from a model trained on past reports
	ShowReports bool     // for a reported account, send the maximum score, 1, instead of the model's score
	TrainOn     []string // additional labels that mark an account as reported
	Experience  string   // optional folder of model summaries (experience files) shared by other banks

	Alerts int // target number of open alerts per report; 0 for the default
}

// MaxAlerts is the largest valid Monthly.Alerts. It keeps a report usable in a browser.
const MaxAlerts = 5000

// monthly reads the "monthly" section of a party's configuration.
func (m *yamlMap) monthly() *Monthly {
	settings := &Monthly{
		Exports: m.path("exports"), Mapping: m.path("mapping"), Labels: resolveLabelFile(m.path("labels")),
		Learn:       m.flag("learn"),
		ShowReports: m.choice("reports", "hidden", "visible") == "visible",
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

// loadInvitation loads the file named by the "invitation" field, which supplies p's consortium and
// its default servers, log and CA.
func (m *yamlMap) loadInvitation(p *Party) {
	m.forbid("the invitation already defines the consortium: remove the line", "consortium")
	m.forbid("the invitation decides this for all parties: remove the line", "shared_account")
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
