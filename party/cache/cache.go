// Package cache reads a bank's data, and keeps what it has derived from them: the ledger, and the
// features for training. An entry is used only if the same build has made it from files with the
// same content and under the same rules. Any other entry, and any failure to read or write one,
// costs only time. docs/formats.md describes the files.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package cache

import (
	"context"
	"fmt"
	"path/filepath"

	"riskprop/party/internal/snapshot"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// Reader reads a bank's files through a cache. The zero value has none.
type Reader struct {
	Dir   string // of the entries; its parent exists
	Write bool   // add the entries that are missing

	// Progress, if set, is told which share of a file's bytes has been parsed.
	Progress func(file string, percent int)
	// Failed, if set, is told why an entry was not written.
	Failed func(error)
}

// Dir returns the folder of the entries for a bank's folder of data.
func Dir(data string) string { return filepath.Join(data, ".riskprop-cache") }

// Ledger returns the result of [ledger.Files.Read]. It keeps itemized ledgers, which also serve for
// rules without Itemize. Protocol 4 has no cache.
func (r Reader) Ledger(f ledger.Files, rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	e := r.ledgerEntry(f, terms{rules, bank, banks})
	l := &ledger.Ledger{Rules: rules}
	if e.load(func(c *snapshot.Codec) { l.Snapshot(c, f) }) {
		return l, nil
	}
	l, err := r.watched(f).Read(rules, bank, banks)
	if err == nil && rules.Itemize {
		e.store(func(c *snapshot.Codec) { l.Snapshot(c, f) })
	}
	return l, err
}

// terms are the arguments of [ledger.Files.Read].
type terms struct {
	rules ledger.Rules
	bank  string
	banks []string
}

func (r Reader) ledgerEntry(f ledger.Files, t terms) entry {
	if !t.rules.Compact || !t.rules.Reconcile {
		r.Dir = ""
	}
	text := fmt.Sprintf("%q %q %q %v", t.bank, t.banks, t.rules.LeaveOut, t.rules.Itemized())
	return r.entry("ledger", text, f.Accounts, f.Transactions, f.Margin)
}

// Features returns the result of [learn.Read], without the cache.
func (r Reader) Features(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	return learn.Read(ctx, r.watched(f), bank)
}

// Keep stores the features of some files, and returns them as [Reader.EarlierMonth] does. They may
// have been read before the accounts got their present scores.
func (r Reader) Keep(ctx context.Context, f ledger.Files, features *learn.Features) *learn.Features {
	m := r.month(f, features.Ledger.Bank)
	m.store(func(c *snapshot.Codec) { features.Snapshot(c, f) })
	return m.unloaded(ctx, features)
}

// EarlierMonth returns the features of a month that only trains. They are
// [learn.Features.Unloaded], and can be loaded until ctx ends.
func (r Reader) EarlierMonth(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	m := r.month(f, bank)
	features, err := m.features(ctx)
	if err != nil {
		return nil, err
	}
	return m.unloaded(ctx, features), nil
}

// month is the entry for the features of some files.
type month struct {
	entry
	files ledger.Files
	bank  string
}

func (r Reader) month(f ledger.Files, bank string) month {
	return month{r.entry("features", bank, f.Accounts, f.Transactions), f, bank}
}

func (m month) unloaded(ctx context.Context, features *learn.Features) *learn.Features {
	return features.Unloaded(func() (*learn.Features, error) { return m.features(ctx) })
}

func (m month) features(ctx context.Context) (*learn.Features, error) {
	features := new(learn.Features)
	if m.load(func(c *snapshot.Codec) { features.Snapshot(c, m.files) }) {
		return features, context.Cause(ctx)
	}
	features, err := m.Features(ctx, m.files, m.bank)
	if err == nil {
		m.store(func(c *snapshot.Codec) { features.Snapshot(c, m.files) })
	}
	return features, err
}
