// Package keygen generates a Paillier key that no party holds alone. Nobody knows the factors of
// the modulus N = p·q. Every party has a share of the decryption key: any t+1 of the n parties can
// decrypt, and t cannot. The protocol is that of [TNO19], with the distributed sieve of [MWB99].
// PROTOCOL.md, section 2, specifies it and lists the papers.
//
// # Rounds
//
// There is one file for each round:
//
//	agree          all broadcast the manifest, and bring fresh randomness
//	sieve          shares of units modulo a product of small primes    } one attempt handles
//	sieve-reduce   multiplies the shared units (only if t > 1)         } a batch of candidates
//	candidates     pieces of p and q, shared over a prime field        } (p, q). Attempts overlap,
//	moduli         N = p·q becomes public; trial division              } see type search, until
//	biprime        one Boneh-Franklin test for each survivor           } there is a modulus.
//	confirm        more tests, as the error bound requires             }
//	share          shares of φ(N) and of a random β over the integers
//	product        shares of φ(N)·β, which is never opened
//	theta          θ = Δ⁴·φ(N)·β mod N becomes public; gcd(θ, N) = 1
//	rescale        shares of another β, such that θ becomes Δ^-1 mod N; product and theta follow again
//	prove          the verification keys, which any t+1 shares of the key must fit
//
// While the parties search for a modulus, the machine's round is a search, which wraps one or two
// of the rounds from sieve to confirm and has the name of one of them. For example, the shares of
// sieve for the second batch travel in a round that is called moduli.
//
// A round holds only what later rounds need. A party sends its pieces of p and q to itself, sealed,
// and computes its share of the key from the sealed messages to it. So both survive a restart.
//
// # Public values
//
// The moduli of all candidates, their biprimality tests, θ and the public key are public. A
// candidate that is discarded is used for nothing else. All parties check the public values. If an
// error in them cannot be attributed to one party, nobody is blamed.
//
// No later head signs the transcript over prove. The parties agree on the result at the beginning
// of a propagation, whose manifest names the key.
//
// A program needs only [Stats]. The rest is exported for riskprop's own commands. Programs should
// start at [riskprop/party/riskprop].
package keygen
