package learn

import (
	"riskprop/party/internal/snapshot"
	"riskprop/party/ledger"
)

// Unloaded returns a copy of f without accounts or feature values, for use as an earlier month of a
// [History]. The history calls reload to fetch the data on demand, one month at a time. reload must
// return the same features as f.
func (f *Features) Unloaded(reload func(withValues bool) (*Features, error)) *Features {
	unloaded := *f
	unloaded.Ledger = &ledger.Ledger{Bank: f.Ledger.Bank}
	unloaded.values = nil
	unloaded.reload = reload
	return &unloaded
}

// Loaded reloads f if it came from [Features.Unloaded], and otherwise returns f.
func (f *Features) Loaded(withValues bool) (*Features, error) {
	if f.reload != nil {
		return f.reload(withValues)
	}
	return f, nil
}

// Snapshot uses c to encode or decode the fields of f that training needs, which excludes account
// scores and warnings. If withValues is false, it stops before the feature values.
func (f *Features) Snapshot(c *snapshot.Codec, files ledger.Files, withValues bool) {
	if c.Reading() {
		f.Ledger = new(ledger.Ledger)
		f.source, _ = files.Transactions.Open()
	}
	c.Values(&f.Ledger.Bank, &f.Names, &f.Payments, &f.Time, &f.dates.first, &f.dates.last, &f.columns, &f.accounts)
	snapshot.Strings(c, &f.Ledger.Accounts, func(a *ledger.Account) *string { return &a.ID })
	if withValues {
		snapshot.Numbers(c, &f.values)
	}
}
