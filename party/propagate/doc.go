// Package propagate propagates risk scores through the joint transaction network of several banks.
// Each bank supplies its own accounts and transactions, and only it receives the final scores of
// those accounts. Each iteration updates all accounts simultaneously:
//
//	new(a) = (1-δ)·old(a) + δ · Σ amount·old(source) / Σ amount       over a's income in the period
//
// [ledger.Rules] define income and the treatment of accounts that have none. The neighbourhood
// method runs the same rounds over both directions of each edge, with different weights.
// PROTOCOL.md, sections 3 and 4, specifies the protocol, and SECURITY.md states its guarantees.
//
// # Rounds
//
//	agree        compare manifests
//	seal-*       exchange post-quantum keys; see [party.Hybrid]
//	match        each pair of banks finds the transactions that both list
//	accept       every bank accepts the matching result or aborts
//	…            generate and verify the session's key; see package keygen
//	scores.z.i   exchange re-randomized ciphertexts of the scores needed for iteration i of period z
//	final        pack several final scores into each ciphertext c, and publish only the residue
//	             c mod N, which does not depend on the scores
//	open         publish partial decryptions of these residues, with proofs
//	stand-in.k   other members supply the partial decryptions of excluded members
//
// From the open round on, the session can continue as long as a majority of members is present.
//
// With alert_share, a session opens only each bank's alerts, and requires all members until the
// release round:
//
//	mask         t other banks (its helpers) encrypt masks for each bank's (the owner's) values
//	masked       every bank confirms the masks that it has read
//	open         each owner decrypts its masked values
//	deal, add.e  secret-share the bits of the masked values and masks, and subtract the masks
//	rank.j.k     compare the values with each other, and open only which of two is larger
//	release      a majority opens the masks of the chosen positions (indexes of shuffled accounts)
//
// Between scores rounds, every party updates its accounts under encryption, with one
// multi-exponentiation per account: E(new) = E(old)^(w_0) · ∏ E(source j)^(w_j). The weights are
// integers. With the flow method, they sum to 2^weight_bits for an account with income. The new
// score is thus an exact weighted mean and, without noise, never exceeds 1. A party also sends its
// encrypted scores to itself, so that they survive a restart.
//
// # What a bank learns
//
// This section assumes that all banks follow the protocol, with their true data. A bank that cheats
// may learn any score that is sent to it.
//
// A bank learns its own final scores. For each peer, it learns which transactions both list, how
// many only one lists, and which differ in amount. Account ids are never sent: the banks compare
// tags computed with a pairwise secret key. With that key, a peer can test guesses about whether
// this bank lists a transaction between two given accounts and, if the amounts differ, about the
// amount listed. This works only for transactions between the two banks, which the peer should
// already know.
//
// Message sizes are public. They reveal how many accounts each bank has, how many edges each pair
// of banks shares, and how many scores one bank sends to another. With alert_share, the outcomes of
// the comparisons are public too. They are those of a random order, whatever the scores are. Only
// the owner knows which accounts they concern, and so learns a partial order of its accounts.
//
// A final score is an exact, high-precision weighted sum whose weights the bank knows. In a session
// with just one iteration, an account with a single foreign source therefore reveals that source's
// score. The scores of a few foreign sources can be found by search if they are likely to be round
// numbers. Neither encryption nor rounding the results prevents this.
//
// Accounts with a single foreign source are counted and reported before any score is sent, and the
// manifest can set a limit above which a bank aborts. The limit does not cover accounts with two or
// three foreign sources. The manifest offers further mitigations: min_sources withholds the scores
// of accounts with few foreign sources, noise perturbs each score that leaves a bank, and
// open_share opens only the accounts that rank highest on the bank's own data.
//
// A program needs only [AlertCount] and [Rules]. The rest is exported for riskprop's own commands.
// Programs should start at [riskprop/party/riskprop].
package propagate
