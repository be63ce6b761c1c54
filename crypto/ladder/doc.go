// Package ladder uses multi-party computation to find the largest numbers in a secret list, without
// opening any number. It implements the arithmetic of party/PROTOCOL.md, section 4, and does no
// communication.
//
// Each number is identified by its position in the list, and is the sum of several terms known to
// different parties.
//
//   - A [Sharing] is Shamir's scheme over GF(2^b) for vectors of bits, one bit for each position.
//   - A [Circuit] adds the shared terms. It takes one round of multiplications for each bit.
//   - A [Comparison] compares pairs of shared numbers, in a logarithmic number of rounds.
//   - A [Ranking] decides which pairs to compare next, until a given number of positions (the
//     budget) is chosen. Its state is public.
//
// Stored sessions of protocols 6 and 7 use a [Descent] instead of the last two. It compares the
// numbers with the public ladder of thresholds that gave the package its name.
//
// The scheme is secure against t semi-honest parties out of n ≥ 2t+1. It detects some incorrect
// shares but cannot identify their sender. The budget bounds how many positions are chosen, not
// what the opened comparisons reveal: a party that chooses some of the numbers and knows their
// positions learns bounds on the others. Operations on shares use AND and XOR, and take constant
// time.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package ladder
