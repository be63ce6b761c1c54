// Package keygen generates a threshold Paillier key without a trusted dealer. Every party gets a
// share of the decryption key, and any t+1 of the n parties can decrypt. The protocol is that of
// [TNO19], with a verification of the modulus. PROTOCOL.md, section 2, specifies it and
// lists the papers.
//
// If all parties follow the protocol, no t of them learn the factors of the modulus N = p·q or can
// decrypt. The search checks ranges and consistency, but not that a party's messages follow from
// its earlier ones. The verification that follows the search is designed to withstand t parties
// that lie (PROTOCOL.md, section 2.15).
//
// # Rounds
//
// A key generation runs within a propagation, and has these rounds:
//
//	candidates     share additive pieces of p and q over a prime field
//	moduli         reveal N = p·q and apply trial division
//	biprime        run one Boneh-Franklin test on each remaining N
//	commit         share masks for p and q, and publish commitments to them
//	challenge      multiply q by a mask, and draw a joint challenge
//	respond        reveal the masked p and q, and check their size and biprimality
//	check          check that N is the product of the shared p and q
//	share          share φ(N) and a random β over the integers
//	product        compute shares of φ(N)·β, which is never revealed
//	theta          reveal θ = Δ⁴·φ(N)·β mod N and check gcd(θ, N) = 1
//	rescale        scale β so that θ becomes Δ^-1 mod N, then repeat product and theta
//	prove          publish verification keys, which show that any t+1 parties can decrypt
//
// The rounds from candidates to biprime form one attempt, which handles a batch of candidates
// (p, q). Attempts repeat until a modulus is found. They overlap: one round can both test a batch
// and prepare the next, and is then named after the test. For example, the second batch's
// candidates are shared in a round named moduli.
//
// A party's pieces of p and q are its summands in p = Σ p_i and q = Σ q_i. It sends them to itself,
// sealed, and computes its key share from the sealed messages it receives, so both can be recovered
// from the log after a restart. A round keeps only the state that later rounds need.
//
// # Public values
//
// The moduli of all candidates that reach the moduli round are public, as are their biprimality
// tests, θ and the public key. A candidate that is discarded is used for nothing else. All parties
// check the public values. If an error in them cannot be attributed to one party, nobody is blamed.
//
// The file earlier.go has the rounds that only stored sessions of protocols 4 to 6 contain.
//
// A program needs only [Stats]. The rest is exported for riskprop's own commands. Programs should
// start at [riskprop/party/riskprop].
package keygen
