package modular

import (
	"fmt"
	"slices"
	"sync"

	"riskprop/crypto/modular/internal/choice"
	"riskprop/crypto/modular/internal/ifma"
	"riskprop/crypto/modular/internal/scalar"
)

// Path returns the implementation that this program uses: "ifma" (eight residues at once,
// AVX512-IFMA), "avx2" (four residues at once), "adx" (one residue at a time, MULX, ADCX and ADOX)
// or "portable" (one residue at a time, in Go). By default it is the first of these that the build
// and the machine support. It is determined once, when the package is first used. Builds for other
// processors than amd64, or with the tag purego, support only "portable".
//
// The environment variable RISKPROP_MODULAR selects another path: ifma, avx2, adx, portable, or
// auto for the default. If it has another value, or names a path that this build or machine does
// not support, Path panics, and so does every function that needs the path. The path affects
// running times but not results. On a processor that splits 256-bit instructions into halves, adx
// can be faster than avx2.
func Path() string { return selected().name }

// CheckPath returns the error with which Path would panic, so that a program can report it when it
// starts.
func CheckPath() error {
	_, err := chosen()
	return err
}

// selected returns the engine of this process.
func selected() *engine {
	e, err := chosen()
	if err != nil {
		panic(err.Error())
	}
	return e
}

// chosen determines the engine once.
var chosen = sync.OnceValues(func() (*engine, error) { return choose(choice.Value(), supported()) })

// supported returns the engines that this build and machine support, the fastest first.
func supported() []*engine {
	var list []*engine
	if ifma.Available() {
		list = append(list, ifmaEngine())
	}
	scalars := []*engine{scalarEngine("portable", scalar.Portable())}
	if adx := scalar.ADX(); adx != nil {
		scalars = slices.Insert(scalars, 0, scalarEngine("adx", adx))
	}
	if e := avx2Engine(scalars[0]); e != nil {
		list = append(list, e)
	}
	return append(list, scalars...)
}

// choose returns the engine for a value of the environment variable.
func choose(value string, supported []*engine) (*engine, error) {
	if value == "" || value == "auto" {
		return supported[0], nil
	}
	if i := slices.IndexFunc(supported, func(e *engine) bool { return e.name == value }); i >= 0 {
		return supported[i], nil
	}
	if value == "ifma" || value == "avx2" || value == "adx" {
		return nil, fmt.Errorf("modular: %s=%s: not supported by this build or CPU; unset it",
			choice.Variable, value)
	}
	return nil, fmt.Errorf("modular: %s=%q: want auto, ifma, avx2, adx or portable", choice.Variable, value)
}
