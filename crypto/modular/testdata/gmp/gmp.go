//go:build gmp

// Package gmp calls GMP for BenchmarkGMP. It is a package of its own because tests cannot use cgo.
// It needs 64-bit words, and never frees a number.
package gmp

/*
#cgo LDFLAGS: -lgmp
#include <gmp.h>

// The loops are here, so that the cost of a call from Go does not count.
static void products(mpz_t z, mpz_t x, mpz_t y, int times) {
	mp_size_t n = mpz_size(x);
	mp_ptr t = mpz_limbs_write(z, 2 * n);
	while (times--) {
		if (x == y) mpn_sqr(t, mpz_limbs_read(x), n);
		else mpn_mul_n(t, mpz_limbs_read(x), mpz_limbs_read(y), n);
	}
	mpz_limbs_finish(z, 2 * n);
}

static void mulmod(mpz_t z, mpz_t x, mpz_t y, mpz_t m, int times) {
	while (times--) {
		mpz_mul(z, x, y);
		mpz_tdiv_r(z, z, m);
	}
}
*/
import "C"

import (
	"math/big"
	"slices"
	"unsafe"
)

// Int is a number that is not negative.
type Int struct{ z *C.__mpz_struct }

// Version returns the version of the library.
func Version() string { return C.GoString(C.gmp_version) }

// New returns a copy of x.
func New(x *big.Int) Int {
	z, words := new(C.__mpz_struct), x.Bits()
	C.mpz_init(z)
	C.mpz_import(z, C.size_t(len(words)), -1, 8, 0, 0, unsafe.Pointer(unsafe.SliceData(words)))
	return Int{z}
}

// Big returns a copy of z.
func (z Int) Big() *big.Int {
	return new(big.Int).SetBits(slices.Clone(unsafe.Slice((*big.Word)(unsafe.Pointer(z.z._mp_d)), z.z._mp_size)))
}

// Product sets z to x·y so many times. Both have the same number of words.
func (z Int) Product(x, y Int, times int) { C.products(z.z, x.z, y.z, C.int(times)) }

// Mul sets z to x·y mod m so many times.
func (z Int) Mul(x, y, m Int, times int) { C.mulmod(z.z, x.z, y.z, m.z, C.int(times)) }

// Exp sets z to x^e mod m.
func (z Int) Exp(x, e, m Int) { C.mpz_powm(z.z, x.z, e.z, m.z) }

// ExpSecret is Exp in constant time.
func (z Int) ExpSecret(x, e, m Int) { C.mpz_powm_sec(z.z, x.z, e.z, m.z) }
