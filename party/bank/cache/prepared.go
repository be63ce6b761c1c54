package cache

import (
	"context"
	"slices"

	"riskprop/party/bank/learn"
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger"
	"riskprop/party/ledger/warning"
)

// Prepared holds a month of data written by "riskprop prepare", before its accounts are rescored.
// Where possible, the transactions are parsed just once for both the features and the ledger.
type Prepared struct {
	Features *learn.Features

	reader Reader
	args   readArgs
	parked *entry // ledger before rescoring, kept on disk to save memory during training
}

// Prepared reads a month of data written by "riskprop prepare". It returns the same errors as
// [learn.Read].
func (r Reader) Prepared(ctx context.Context, f ledger.Files, rules ledger.Rules, bank string,
	banks []string) (p *Prepared, err error) {
	p = &Prepared{reader: r, args: readArgs{rules.Itemized().Compacted(), bank, banks}}
	if payments := p.parkLedger(f); payments != nil {
		p.Features, err = learn.Describe(ctx, f, payments)
	} else {
		p.Features, err = r.Features(ctx, f, bank)
	}
	return p, err
}

// parkLedger reads the ledger and caches it if possible. It returns the payments, or nil if they
// cannot be used for training.
func (p *Prepared) parkLedger(f ledger.Files) *ledger.Payments {
	l, err := p.reader.withProgress(f).Read(p.args.rules, p.args.bank, p.args.banks)
	if err != nil { // the session will report this error later
		return nil
	}
	accounts, _ := f.Accounts.Open()
	citesAccounts := func(w warning.Warning) bool { return w.File == accounts }
	// Do not cache a ledger with warnings about the accounts file, because rescoring can change the
	// line numbers that they cite.
	if !slices.ContainsFunc(slices.Concat(l.Findings, l.SessionWarnings("")), citesAccounts) {
		p.parked = new(p.reader.ledgerEntry(f, p.args))
		p.parked.store(func(c *snapshot.Codec) { l.Snapshot(c, f) })
	}
	return l.TakePayments()
}

// Rescored caches the features and ledger after the accounts have received new scores. f must be
// the files passed to [Reader.Prepared], changed only by [ledger.Ledger.RescoreSent].
func (p *Prepared) Rescored(ctx context.Context, f ledger.Files) {
	p.reader.Keep(ctx, f, p.Features)
	p.Features = nil
	l := &ledger.Ledger{Rules: p.args.rules}
	describe := func(c *snapshot.Codec) { l.Snapshot(c, f) }
	if p.parked == nil || !p.parked.load(describe) {
		return
	}
	rescored, err := ledger.ReadAccounts(f.Accounts, l.Bank)
	sameID := func(a, b ledger.Account) bool { return a.ID == b.ID }
	if err == nil && rescored.Warnings == nil && slices.EqualFunc(l.Accounts, rescored.Accounts, sameID) {
		l = new(*l) // a copy recomputes its digest, which depends on the scores
		l.Accounts = rescored.Accounts
		p.reader.ledgerEntry(f, p.args).store(describe)
	}
}
