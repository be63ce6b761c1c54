// Package ladder uses multi-party computation to find the largest numbers in a secret list,
// revealing only bounds on them and on the others. It implements the arithmetic of
// party/PROTOCOL.md, section 4, and does no communication.
//
// Each number is identified by its position in the list, and is the sum of several terms known to
// different parties.
//
//   - A [Sharing] is Shamir's scheme over GF(2^b) for vectors of bits, one bit for each position.
//   - A [Circuit] adds the shared terms, and prepares the comparison with every [Rung] of a fixed,
//     public ladder of thresholds. It takes one round of multiplications for each bit.
//   - A [Descent] decides which comparison to open next, and for which positions, until a given
//     number of positions (the budget) is chosen. Its state is public, and it needs no further
//     multiplications.
//
// The scheme is secure against t semi-honest parties out of n ≥ 2t+1. It detects some incorrect
// shares but cannot identify their sender. The budget bounds how many positions are chosen, not
// what the opened comparisons reveal: they give a range for every number, so a party that chooses
// the terms can use them to read secrets. Operations on shares use AND and XOR, and take constant
// time.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package ladder
