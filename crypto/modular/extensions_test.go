//go:build amd64 && !purego

package modular

import (
	"math/big"
	"os"
	"regexp"
	"slices"
	"testing"

	"golang.org/x/sys/cpu"
)

// A processor that is missing any one of the extensions in the ifma assembly must get another
// backend, and correct results from it.
func TestIFMANeedsEveryExtensionOfItsAssembly(t *testing.T) {
	actual := cpu.X86
	defer func() { cpu.X86 = actual }()
	features := map[string]*bool{
		"AVX512F": &cpu.X86.HasAVX512F, "AVX512IFMA": &cpu.X86.HasAVX512IFMA,
		"AVX512BW": &cpu.X86.HasAVX512BW, "AVX512VBMI": &cpu.X86.HasAVX512VBMI,
	}
	for _, has := range features {
		*has = true
	}
	if name := supported()[0].name; name != "ifma" {
		t.Fatalf("with all extensions, the backend is %s", name)
	}
	assembly, err := os.ReadFile("internal/ifma/ifma_amd64.s")
	if err != nil {
		t.Fatal(err)
	}
	required := regexp.MustCompile(`AVX512\w+`).FindAllString(string(assembly), -1)
	slices.Sort(required)
	if required = slices.Compact(required); len(required) != len(features) {
		t.Fatalf("the assembly requires %v", required)
	}
	s := newSource(43)
	root := s.modulus(512)
	m, base, exp := new(big.Int).Mul(root, root), s.unit(root), s.number(256)
	for _, missing := range required {
		*features[missing] = false
		e, err := choose("auto", supported())
		if err != nil || e.name == "ifma" {
			t.Fatalf("without %s: got ifma, or the error %v", missing, err)
		}
		if got := newRing(m, e).FixedBase(base, 256).Exp([]*big.Int{exp}).At(0); got.Cmp(refExp(base, exp, m)) != 0 {
			t.Errorf("without %s: %s gives %x", missing, e.name, got)
		}
		if _, err := choose("ifma", supported()); err == nil {
			t.Errorf("without %s: ifma can be forced", missing)
		}
		*features[missing] = true
	}
}
