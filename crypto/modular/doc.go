// Package modular implements batched modular arithmetic. It determines the speed of the whole
// system: the expensive operations of threshold Paillier are modular exponentiations and products
// of them, and they come in batches of thousands. The arithmetic functions therefore take a batch
// and distribute it over the available cores. The results do not depend on the number of cores.
//
// # Where to start
//
// A [Ring] is an odd modulus with precomputed values. A [Vector] holds residues of one ring in the
// representation that suits the arithmetic best. Residues stay in that representation throughout a
// computation; [Vector.Append], [Vector.At], [Vector.Ints] and [Vector.Product] convert them back.
// The main operations on vectors are:
//
//   - [Vector.Mul], [Vector.Inverse], [Vector.Exp] and [Vector.ExpSecret] work element by element.
//   - [Vector.MultiExp] computes many products of powers, E(x)^w · E(y)^u · ..., which are weighted
//     sums of plaintexts. [Vector.Horner] packs several ciphertexts into one.
//   - [Vector.NonUnit] is the check that every ciphertext received from another party must pass.
//
// A [FixedBase] raises a base that is known in advance to many exponents. [ExpBatch] and
// [JacobiBatch] process batches in which every element has its own modulus, as in the search for a
// biprime. [Divisors] performs trial division. A [Codec] serializes residues for another process
// without converting their representation.
//
// # Conventions
//
// Vectors, rings and fixed bases are immutable and safe for concurrent use, except that
// [Buffer.Put] can change a vector returned by [Buffer.Vector]. Operands are neither modified nor
// retained, so they can be the same or overlap. Invalid arguments that only a programming error can
// produce, such as vectors of different rings or lengths, cause a panic on the caller's goroutine,
// with a message that starts with "modular:". Invalid data from other parties results in an error:
// [ErrLength], or an [ElementError] that wraps [ErrRange] or [ErrNotUnit].
//
// # Backends
//
// There are five backends, which give identical results. One is chosen when the package is first
// used; see [Path].
//
//   - ifma multiplies eight residues at once (AVX512-IFMA, 52-bit digits).
//   - avx2 multiplies four residues at once (VPMULUDQ, on the halves of 56-bit digits). It falls
//     back to the next available backend for non-square moduli of more than 6,888 bits.
//   - adx multiplies one residue at a time (MULX, ADCX and ADOX, 64-bit digits).
//   - a64 multiplies one residue at a time (arm64, 64-bit digits).
//   - portable multiplies one residue at a time, in Go. It runs on all machines.
//
// Each backend has its own kernels: the functions that multiply, square and select. The algorithms
// are shared and operate on packs. A pack is a group of residues that a kernel processes at once,
// one in each lane. A partly filled pack takes as long as a full one, so batches should fill all
// lanes.
//
// Vectors store residues in Montgomery form. Montgomery multiplication needs no division and costs
// as much as two plain multiplications; conversion in either direction costs one Montgomery
// multiplication. Modulo a square, such as N² for Paillier ciphertexts, residues are stored as
// pairs of numbers modulo N, which makes multiplication about 1.5 times as fast.
//
// # Constant time
//
// Running time and memory accesses are independent of secret exponents in [Vector.ExpSecret],
// [Vector.ExpSecretEach], [FixedBase.Exp] and [ExpBatch]. They are also independent of the values
// of residues in these functions and in [Vector.Mul], [Vector.Exp] (whose exponent is public),
// [Vector.Horner], [Vector.Product], [Vector.Append] and [Vector.Ints]. The kernels have no
// data-dependent branches, table entries are selected by reading all of them, with masks or with
// permutations of registers, the number of windows follows from a public bound, and the final
// subtraction is masked.
//
// This holds on all backends, provided that the processor's 64-bit multiplication is constant-time
// and, for the code in Go, that the compiler adds no branches; see [math/bits]. Arm guarantees
// constant-time multiplication only in its data-independent timing mode (DIT), so these functions
// enable that mode on processors that have it. However, a [math/big.Int] has no leading zeros, so
// wherever one is passed in or returned, its length can be observed. Also, [ExpBatch] checks and
// reduces its bases in variable time. Scratch memory is not erased.
//
// The running time of [Vector.MultiExp] depends on its weights, so they must be public unless
// nobody else can observe the machine. [Vector.Inverse], [Vector.NonUnit], [JacobiBatch] and
// [Divisors.Coprime] take variable time.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package modular
