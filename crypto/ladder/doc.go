// Package ladder finds the largest of some secret numbers by multi-party computation, and opens no
// others. It has the arithmetic of party/PROTOCOL.md, section 4, and sends nothing itself. Only
// package propagate and the commands need it.
//
// Each number is the sum of several terms that different parties know, and has a position in a list.
//
//   - A [Sharing] is Shamir's scheme over GF(2^b) for vectors of bits, one bit for each position.
//   - A [Circuit] adds the shared terms, and prepares the comparison with every [Rung] of a fixed,
//     public ladder of thresholds. It takes one round of multiplications for each bit.
//   - A [Descent] says which comparison is opened next, and for which positions, until a budget of
//     positions is chosen. It is public, and the shares that it asks for need no multiplication.
//
// The scheme is secure against t semi-honest parties of n ≥ 2t+1. It detects some wrong shares, and
// names no culprit. Operations on shares are AND and XOR, and take constant time.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package ladder
