// Package cost has the formulas for memory that several commands share. Sizes are in bytes.
package cost

// Party returns the peak memory of a party, for the accounts and the edges of its bank. The figures
// were fitted to riskprop bench --processes with keys of 2048 bits, 30,000 to a million accounts a
// bank, and 3 to 12 edges an account. What was measured was within a sixth.
func Party(accounts, edges, keyBits int) int64 {
	const base, account, edge = 58_000_000, 1200, 520
	return int64(base + account*accounts*keyBits/2048 + edge*edges)
}

// Server returns the size that a server with so many accounts keeps to. That is enough for what is
// read and written at the same time: with less, it reads blocks of the log from disk repeatedly.
func Server(accounts int) int64 { return int64(accounts) * (64 << 20) }
