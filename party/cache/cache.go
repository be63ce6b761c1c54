// Package cache reads a bank's data, and keeps what it has derived from them: the ledger, and the
// features for training. An entry is used only if the same build has made it from files with the
// same content and under the same rules. Any other entry, and any failure to read or write one,
// changes no result. docs/formats.md describes the files.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package cache

import (
	"context"
	"fmt"

	"riskprop/party/internal/snapshot"
	"riskprop/party/internal/store"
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
func Dir(data string) string { return store.CacheDir(data) }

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
	text := fmt.Sprintf("%q %q %q %v", t.bank, t.banks, t.rules.LeaveOut, t.rules.Itemized().WithHubLimit(0))
	return r.entry("ledger", text, f.Accounts, f.Transactions, f.Margin)
}

// Features returns the result of [learn.Read], without the cache.
func (r Reader) Features(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	return learn.Read(ctx, r.watched(f), bank)
}

// Keep stores the features of some files, which may have been read before the accounts got their
// present scores. If that succeeds, it returns them [learn.Features.Unloaded], to be loaded until
// ctx ends. Otherwise they stay in memory, since training would parse the files several times.
func (r Reader) Keep(ctx context.Context, f ledger.Files, features *learn.Features) *learn.Features {
	m := r.month(f, features.Ledger.Bank)
	if !m.keep(features) {
		return features
	}
	return m.unloaded(ctx, features)
}

// EarlierMonth returns the features of a month that only trains, as [Reader.Keep] does.
func (r Reader) EarlierMonth(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	m := r.month(f, bank)
	features, stored, err := m.features(ctx, false)
	if err != nil || !stored {
		return features, err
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
	return features.Unloaded(func(withValues bool) (*learn.Features, error) {
		features, _, err := m.features(ctx, withValues)
		return features, err
	})
}

func (m month) features(ctx context.Context, withValues bool) (features *learn.Features, stored bool, err error) {
	features = new(learn.Features)
	if m.load(func(c *snapshot.Codec) { features.Snapshot(c, m.files, withValues) }) {
		return features, true, context.Cause(ctx)
	}
	if features, err = m.Features(ctx, m.files, m.bank); err != nil {
		return nil, false, err
	}
	return features, m.keep(features), nil
}

func (m month) keep(features *learn.Features) bool {
	return m.store(func(c *snapshot.Codec) { features.Snapshot(c, m.files, true) })
}
