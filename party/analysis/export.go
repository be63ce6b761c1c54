package analysis

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Values of the role column in cases.csv.
const (
	roleAlert = "alert"
	rolePayer = "payer"
	rolePayee = "payee"
	roleBoth  = "both"
)

// isAlert reports whether a role from cases.csv is "alert". Unknown roles are an error.
func isAlert(role string) (bool, error) {
	if !slices.Contains([]string{roleAlert, rolePayer, rolePayee, roleBoth}, strings.ToLower(role)) {
		return false, fmt.Errorf("invalid role %s (expected alert, payer, payee or both)", ledger.Quote(role))
	}
	return strings.EqualFold(role, roleAlert), nil
}

func (c Contact) role() string {
	switch {
	case c.Payee.Alerts == 0:
		return rolePayer
	case c.Payer.Alerts == 0:
		return rolePayee
	}
	return roleBoth
}

// Member is an account of a case: a row of cases.csv. Fields that do not apply are zero.
type Member struct {
	Case         int     `json:"case"`
	Role         string  `json:"role"`
	ID           string  `json:"id"`
	Bank         string  `json:"bank"`
	Status       Status  `json:"status,omitempty"`
	Rank         int     `json:"rank,omitempty"`
	PreviousRank int     `json:"previous_rank,omitempty"`
	Score        float64 `json:"risk_score,omitempty"`
	// In and Out are the amounts received and paid. For a counterparty, they include only payments
	// with the case's alerts.
	In      float64 `json:"amount_in"`
	Out     float64 `json:"amount_out"`
	First   string  `json:"first,omitempty"`
	Last    string  `json:"last,omitempty"`
	Ask     bool    `json:"ask"` // whether to ask the account's bank; see [Inquiry]
	Reason  string  `json:"reason,omitempty"`
	AskRank int     `json:"ask_rank,omitempty"`

	LocalOnly      bool   `json:"local_only,omitempty"`
	ClearedEarlier string `json:"cleared_earlier,omitempty"`
	Reference      string `json:"reference"`
}

// Members returns the accounts of a case: its alerts, and then its counterparties.
func (r *Report) Members(c *Case) []Member {
	list := make([]Member, 0, len(c.Alerts)+len(c.Counterparties))
	add := func(role string, at ledger.Endpoint, e *Entry, in, out float64, when cases.Span, ask int, reason string) {
		m := Member{Case: c.Number, Role: role, ID: at.ID, Bank: at.Bank, In: in, Out: out,
			First: when.First(), Last: when.Last(), AskRank: ask, Reason: reason, Reference: c.Reference}
		if e != nil {
			m.Status = e.Status
			m.Rank = e.Rank
			m.PreviousRank = e.PreviousRank
			m.Score = e.Final
			m.LocalOnly = e.LocalOnly
			m.ClearedEarlier = e.ClearedEarlier
		}
		list = append(list, m)
	}
	for _, a := range c.Alerts {
		g := r.work().grounds[a.ID]
		if g == nil { // c was constructed by the caller
			g = r.explainer().grounds(a.Account)
		}
		add(roleAlert, r.endpoint(a.ID), &a, a.In.Float(), a.Out.Float(), g.when, 0, strings.Join(g.reasons, " "))
	}
	for _, p := range c.Counterparties {
		add(p.role(), p.Endpoint, p.Own, p.Payee.Flow.Amount, p.Payer.Flow.Amount, p.Flow().When, p.AskRank, p.Note())
		list[len(list)-1].Ask = p.Ask
	}
	return list
}

// Note describes anything notable about the counterparty, or returns "".
func (c Contact) Note() string {
	var notes []string
	if c.joins() {
		notes = append(notes, "links the alerts")
	}
	if others := human.LargeCount(max(c.Payer.Others, c.Payee.Others), "other customer"); c.routine() {
		notes = append(notes, "common: deals with "+others)
	} else if c.inEachRole(c.Payer.Alike, c.Payee.Alike) {
		notes = append(notes, "deals with "+others+" in similar amounts, but has at least half the case's turnover")
	} else if c.common() {
		notes = append(notes, "deals with "+others+", but in smaller amounts")
	}
	if more := max(c.Payer.Suspects, c.Payee.Suspects); more > 0 {
		accounts := human.LargeCount(more, "high-scoring account")
		notes = append(notes, "also deals with "+accounts+" beyond the alert limit")
	}
	if c.Own != nil && c.Own.Case > 0 {
		notes = append(notes, fmt.Sprintf("alert of case %d", c.Own.Case))
	}
	if c.Unconfirmed {
		notes = append(notes, "unconfirmed by its bank")
	}
	return strings.Join(notes, "; ")
}

// field is a column of cases.csv, or an attribute in cases.graphml, with its GraphML type.
type field struct{ name, kind, value string }

func (m Member) fields() []field {
	score := ""
	if m.Rank > 0 {
		score = number(m.Score, decimals)
	}
	return []field{
		{"case", "int", strconv.Itoa(m.Case)}, {"role", "string", m.Role},
		{"id", "string", m.ID}, {"bank", "string", m.Bank},
		{"status", "string", string(m.Status)}, {"rank", "int", unlessZero(m.Rank)},
		{"previous_rank", "int", unlessZero(m.PreviousRank)}, {"risk_score", "double", score},
		{"amount_in", "double", plainAmount(m.In)}, {"amount_out", "double", plainAmount(m.Out)},
		{"first", "string", m.First}, {"last", "string", m.Last}, {"ask", "boolean", strconv.FormatBool(m.Ask)},
		{"reason", "string", m.Reason}, {"ask_rank", "int", unlessZero(m.AskRank)},
		{"local_only", "boolean", strconv.FormatBool(m.LocalOnly)}, {"cleared_earlier", "string", m.ClearedEarlier},
		{"reference", "string", m.Reference},
	}
}

func flowFields(number int, f cases.Flow) []field {
	return []field{
		{"case", "int", strconv.Itoa(number)}, {"amount", "double", plainAmount(f.Amount)},
		{"count", "long", strconv.Itoa(f.Count)},
		{"first", "string", f.When.First()}, {"last", "string", f.When.Last()},
		{"kinds", "string", strings.Join(f.Kinds, ", ")},
	}
}

func unlessZero(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// plainAmount formats an amount as scores.csv does: with up to four decimals.
func plainAmount(x float64) string {
	return strings.TrimSuffix(strings.TrimRight(number(x, 4), "0"), ".")
}

// CaseColumns returns the header of cases.csv.
func CaseColumns() (names []string) {
	for _, f := range (Member{}).fields() {
		names = append(names, f.name)
	}
	return names
}

// writeCases writes cases.csv.
func (r renderer) writeCases(to io.Writer) error {
	w := tabular.NewWriter(to)
	w.Write(CaseColumns()...)
	var row []string
	for _, c := range r.Cases() {
		for _, m := range r.Members(&c) {
			row = row[:0]
			for _, f := range m.fields() {
				row = append(row, f.value)
			}
			w.Write(row...)
		}
	}
	return w.Flush()
}
