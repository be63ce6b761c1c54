// Package cache reads a bank's data and caches the ledger and training features derived from it. An
// entry is used only if the same build created it from identical files under the same rules. Stale
// entries and failures to read or write the cache do not affect results. docs/formats.md describes
// the files.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package cache

import (
	"context"
	"fmt"

	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger"
)

// Reader reads a bank's files through a cache. The zero value reads without caching.
type Reader struct {
	Dir   string // cache directory; its parent must exist
	Write bool   // whether to write entries that are missing or stale

	// Progress, if set, is called with the percentage of a file parsed so far.
	Progress func(file string, percent int)
	// Failed, if set, is called when an entry cannot be written.
	Failed func(error)
}

// Ledger is like [ledger.Files.Read], but uses the cache if rules.Compact and rules.Reconcile are
// set. Protocol 4 does not set Reconcile. Writing to the cache also requires rules.Itemize, but
// reading from it does not.
func (r Reader) Ledger(f ledger.Files, rules ledger.Rules, bank string, banks []string) (*ledger.Ledger, error) {
	e := r.ledgerEntry(f, readArgs{rules, bank, banks})
	l := &ledger.Ledger{Rules: rules}
	if e.load(func(c *snapshot.Codec) { l.Snapshot(c, f) }) {
		return l, nil
	}
	l, err := r.withProgress(f).Read(rules, bank, banks)
	if err == nil && rules.Itemize {
		e.store(func(c *snapshot.Codec) { l.Snapshot(c, f) })
	}
	return l, err
}

// readArgs holds the arguments of [ledger.Files.Read].
type readArgs struct {
	rules ledger.Rules
	bank  string
	banks []string
}

func (r Reader) ledgerEntry(f ledger.Files, t readArgs) entry {
	if !t.rules.Compact || !t.rules.Reconcile {
		r.Dir = ""
	}
	text := fmt.Sprintf("%q %q %q %v", t.bank, t.banks, t.rules.LeaveOut, t.rules.Itemized().WithHubLimit(0))
	return r.entry(store.CachedLedger, text, f.Accounts, f.Transactions, f.Margin)
}

// Features calls [learn.Read], bypassing the cache.
func (r Reader) Features(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	return learn.Read(ctx, r.withProgress(f), bank)
}

// Keep caches features, using the contents of f as the key. Scores are not cached, so features may
// predate a change to the scores in f. On success, Keep returns a [learn.Features.Unloaded]
// placeholder that can be reloaded until ctx is done. Otherwise it returns features unchanged, so
// that training need not parse the files repeatedly.
func (r Reader) Keep(ctx context.Context, f ledger.Files, features *learn.Features) *learn.Features {
	m := r.month(f, features.Ledger.Bank)
	if !m.keep(features) {
		return features
	}
	return m.unloaded(ctx, features)
}

// EarlierMonth returns the features of a month used only for training. If they are in the cache or
// can be added to it, it returns a placeholder that loads them on demand, as [Reader.Keep] does.
func (r Reader) EarlierMonth(ctx context.Context, f ledger.Files, bank string) (*learn.Features, error) {
	m := r.month(f, bank)
	features, stored, err := m.features(ctx, false)
	if err != nil || !stored {
		return features, err
	}
	return m.unloaded(ctx, features), nil
}

// month is the cache entry for one month's features.
type month struct {
	entry
	files ledger.Files
	bank  string
}

func (r Reader) month(f ledger.Files, bank string) month {
	return month{r.entry(store.CachedFeatures, bank, f.Accounts, f.Transactions), f, bank}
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
