// Package modular implements batched modular arithmetic. It determines the speed of the whole
// system: the expensive operations of threshold Paillier are modular exponentiations and products
// of them, and they come in batches of thousands. Every operation therefore takes a batch and
// distributes it over all cores. The results do not depend on the number of cores.
//
// # Where to start
//
// A [Ring] is an odd modulus with precomputed values. A [Vector] holds residues of one ring in the
// representation that suits the arithmetic best. Residues stay in that representation throughout a
// computation; [Vector.Append], [Vector.At], [Vector.Ints] and [Vector.Product] convert them back.
// The operations on vectors are:
//
//   - [Vector.Mul], [Vector.Inverse], [Vector.Exp] and [Vector.ExpSecret] work element by element.
//   - [Vector.MultiExp] computes many products of powers, E(x)^w · E(y)^u · ..., which are weighted
//     sums of plaintexts. [Vector.Horner] packs several ciphertexts into one.
//   - [Vector.NonUnit] is the check that every ciphertext received from another party must pass.
//
// A [FixedBase] raises a base that is known in advance to many exponents. [ExpBatch] and
// [JacobiBatch] process batches in which every element has its own modulus, as in the search for a
// biprime. [Divisors] performs trial division. A [Codec] hands residues to another process without
// converting them.
//
// # Conventions
//
// Vectors, rings and fixed bases are immutable and safe for concurrent use. Arguments are neither
// modified nor retained, so they can be the same or overlap. Invalid arguments that only a
// programming error can produce, such as vectors of different rings or lengths, panic on the
// caller's goroutine with the prefix "modular:". Invalid data from other parties gives an error:
// [ErrLength], or an [ElementError] that wraps [ErrRange] or [ErrNotUnit].
//
// # Paths
//
// There are four implementations, called paths, with identical results. The path is chosen once,
// when the package is first used; see [Path].
//
//   - ifma multiplies eight residues at once (AVX512-IFMA, 52-bit digits).
//   - avx2 multiplies four residues at once (VPMULUDQ, on the halves of 56-bit digits). It leaves
//     moduli of more than 6,888 bits to the next path, unless they are squares.
//   - adx multiplies one residue at a time (MULX, ADCX and ADOX, 64-bit digits).
//   - portable multiplies one residue at a time, in Go. It runs on all machines.
//
// Each path has its own kernels, functions that multiply, square and select. All paths share one
// set of algorithms, which work on packs of as many residues as the kernels multiply at once. A
// pack takes the same time however many of its lanes are used, so batches should fill them.
//
// Residues are kept in Montgomery form until they leave a vector. Montgomery multiplication needs
// no division: it costs as much as two plain multiplications, and conversion in either direction
// costs one Montgomery multiplication. Modulo a square, such as N² for Paillier's ciphertexts,
// residues are pairs of numbers modulo N, and multiplications are faster by half.
//
// # Constant time
//
// Running time and memory accesses are independent of secret exponents in [Vector.ExpSecret],
// [FixedBase.Exp] and [ExpBatch]. They are also independent of the values of residues in these
// functions and in [Vector.Mul], [Vector.Exp] (whose exponent is public), [Vector.Horner],
// [Vector.Product], [Vector.Append] and [Vector.Ints]. The kernels have no data-dependent branches,
// table entries are selected by reading all of them, with masks or with permutations of registers,
// the number of windows follows from a public bound, and the final subtraction is masked.
//
// This holds on all paths, provided that the processor multiplies two 64-bit words in the same time
// whatever their values, and on the path portable, that the compiler adds no branches; see
// [math/bits]. There is one exception: a [math/big.Int] has no leading zeros, so wherever one is
// passed in or returned, its length can be observed. Working memory is not erased.
//
// [Vector.MultiExp] takes a time that depends on its weights, which must be public or known only to
// the caller. [Vector.Inverse], [Vector.NonUnit], [JacobiBatch] and [Divisors.Coprime] take
// variable time.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package modular
