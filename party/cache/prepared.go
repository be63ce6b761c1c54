package cache

import (
	"context"
	"slices"
	"strings"

	"riskprop/party/internal/snapshot"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// Prepared is a month as prepare has written it, whose accounts are about to get new scores. One
// pass over its transactions gives both the features and the ledger.
type Prepared struct {
	Features *learn.Features

	reader Reader
	terms  terms
	parked *entry // has the ledger with the old scores, so that it takes no memory during training
}

// Prepared reads such a month. Its errors are those of [learn.Read].
func (r Reader) Prepared(ctx context.Context, f ledger.Files, rules ledger.Rules, bank string,
	banks []string) (p *Prepared, err error) {
	p = &Prepared{reader: r, terms: terms{rules.Itemized().Compacted(), bank, banks}}
	if payments := p.parkLedger(f); payments != nil {
		p.Features, err = learn.Describe(ctx, f, payments)
	} else {
		p.Features, err = r.Features(ctx, f, bank)
	}
	return p, err
}

// parkLedger stores the ledger. It returns its payments, or nil if they do not serve for learning.
func (p *Prepared) parkLedger(f ledger.Files) *ledger.Payments {
	l, err := p.reader.watched(f).Read(p.terms.rules, p.terms.bank, p.terms.banks)
	if err != nil { // the session reports it
		return nil
	}
	accounts, _ := f.Accounts.Open()
	citesAccounts := func(warning string) bool { return strings.HasPrefix(warning, accounts) }
	if !slices.ContainsFunc(slices.Concat(l.Warnings, l.SessionWarnings("")), citesAccounts) { // lines can move
		p.parked = new(p.reader.ledgerEntry(f, p.terms))
		p.parked.store(func(c *snapshot.Codec) { l.Snapshot(c, f) })
	}
	return l.TakePayments()
}

// Rescored stores the features and the ledger for the month's final files. These differ only by
// [ledger.Ledger.RescoreSent], if at all.
func (p *Prepared) Rescored(ctx context.Context, f ledger.Files) {
	p.reader.Keep(ctx, f, p.Features)
	p.Features = nil
	l := &ledger.Ledger{Rules: p.terms.rules}
	describe := func(c *snapshot.Codec) { l.Snapshot(c, f) }
	if p.parked == nil || !p.parked.load(describe) {
		return
	}
	rescored, err := ledger.ReadAccounts(f.Accounts, l.Bank)
	sameID := func(a, b ledger.Account) bool { return a.ID == b.ID }
	if err == nil && rescored.Warnings == nil && slices.EqualFunc(l.Accounts, rescored.Accounts, sameID) {
		l = new(*l) // a copy does not inherit the digest of the old scores
		l.Accounts = rescored.Accounts
		p.reader.ledgerEntry(f, p.terms).store(describe)
	}
}
