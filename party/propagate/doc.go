// Package propagate moves risk scores through the joint transaction network of several banks. Each
// bank knows its own accounts and its own transactions. In the end it knows the scores of its own
// accounts, which are opened to no other bank. In every iteration all accounts change at once:
//
//	new(a) = (1-δ)·old(a) + δ · Σ amount·old(source) / Σ amount       over a's income in the period
//
// [ledger.Rules] say what counts as income, and what happens to an account without any. The
// neighbourhood method runs the same rounds over both directions of each edge, with other weights.
// PROTOCOL.md, section 3, specifies the protocol, and SECURITY.md says what it protects.
//
// # Rounds
//
//	agree        the manifest; every two banks find out which of their common transactions both list
//	accept       from protocol 5 on: every bank accepts the result of that matching, or aborts
//	scores.z.i   re-randomized ciphertexts of the scores that others need, as they are before
//	             iteration i of period z
//	final        the final scores of every bank, several packed into one ciphertext c; only c mod N,
//	             which does not depend on the scores, is published
//	open         partial decryptions of these residues, with proofs
//	stand-in.k   the same by other members, in place of those that have been excluded meanwhile
//
// From open on the session can go on without some members, as long as a majority is present.
//
// Protocol 6 (PROTOCOL.md, section 4) sends the tags in a round match, after [party.Hybrid], and runs
// the rounds of package keygen after accept. With alert_share it opens only each bank's alerts:
//
//	mask, open   an owner decrypts its packed values under the masks of t helpers
//	deal, add.e  all add the masked values and the masks, on shares of their bits
//	flags.j      the comparisons with a public ladder of thresholds are opened
//	release      the masks of the chosen positions are opened, by majority
//
// Between two rounds of scores every party updates all its accounts under encryption, with one
// multi-exponentiation for each account: E(new) = E(old)^(w_0) · ∏ E(source j)^(w_j). The weights
// are integers. Those of an account with income add up to 2^weight_bits, so its new score is an
// exact weighted mean and never above 1. A party sends its encrypted scores to itself as well, so
// they survive a restart.
//
// # What a bank learns
//
// A bank learns its own final scores. With every other bank it learns which of their common
// transactions both list, how many only one of them lists, and which differ in the amount. No
// account id is ever sent: the banks compare tags under a key that only the two of them have. The
// other bank can test guesses with that key: whether this bank lists a transaction between two
// accounts that the other one names, and, where the amounts differ, which amount it lists. That is
// possible only for transactions between the two, which the other bank should know anyway.
//
// The sizes of messages are public. They show how many accounts each bank has, how many edges every
// two banks share, and from how many accounts one bank sends scores to another.
//
// A final score is an exact weighted sum, with many digits, and the bank knows the weights. With
// one iteration in all, an account with a single foreign source reveals the score of that source.
// With a few foreign sources whose scores are likely to be round numbers, a search finds them.
// Encryption cannot prevent that, and rounding the scores afterwards does not help. Accounts with a
// single foreign source are counted and reported before any score is sent, and the manifest can set
// a limit above which a bank aborts. The limit does not cover accounts with two or three foreign
// sources. With min_sources in the manifest, scores of accounts with few foreign sources are not
// opened. With noise, the sender blurs each score that leaves its bank, and with open_share a bank
// opens only the accounts that rank first by its own data.
//
// A program needs only [AlertCount] and [Rules]. The rest is exported for riskprop's own commands.
// Programs should start at [riskprop/party/riskprop].
package propagate
