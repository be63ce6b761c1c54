package modular

import (
	"math/big"
	"runtime"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/cpu"

	"riskprop/crypto/modular/internal/kerneltest"
)

func TestSecretArithmeticRunsWithDataIndependentTiming(t *testing.T) {
	if !cpu.ARM64.HasDIT || kerneltest.DIT() {
		t.Skip("the processor has no data-independent timing mode, or GODEBUG enables it everywhere")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	var calls [2]atomic.Int64 // without and with the mode
	count := func() {
		if kerneltest.DIT() {
			calls[1].Add(1)
		} else {
			calls[0].Add(1)
		}
	}
	plain := selected()
	e := *plain
	e.mul = func(z, x, y []uint64, o *operands) { count(); plain.mul(z, x, y, o) }
	e.choose = func(z, table, index []uint64) { count(); plain.choose(z, table, index) }
	e.lookup = func(z, table, index []uint64) { count(); plain.lookup(z, table, index) }

	s := newSource(16)
	ring, secrets := newRing(s.modulus(512), &e), s.numbers(64, 256)
	calls[0].Store(0) // the ring's constants are public
	v := ring.Vector(secrets)
	v.ExpSecret(secrets[0], 256).Mul(v).Horner(2, 3).Product()
	ring.FixedBase(big.NewInt(2), 256).Exp(secrets).Ints()

	if without, with := calls[0].Load(), calls[1].Load(); without > 0 || with == 0 {
		t.Errorf("%d kernel calls ran without the mode, and %d with it", without, with)
	}
	if kerneltest.DIT() {
		t.Error("the mode is still enabled")
	}
}
