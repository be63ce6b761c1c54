package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The arm64 kernel reserves R0, R1, R2 and R7 for public values. These patterns describe the only
// instructions that it may contain.
var (
	// a64Public matches the instructions that set or branch on a public register. They read only
	// constants, public registers and public arguments.
	a64Public = regexp.MustCompile(`^(MOVD (\$\d+|(\w+_base|\w+_len|y|z|table|stride|entries)(\+\d+)?\(FP\)), R[0127]|` +
		`(ADD|SUB) \$\d+(, R[0127]){1,2}|CBN?Z R2, \d+|RET \(R30\)|(TEXT|FUNCDATA) .*)$`)

	// a64Data matches the operations that may process secrets. None of them branches, and Arm lists
	// all as constant-time in its data-independent timing mode.
	a64Data = regexp.MustCompile(`^((MOVD|LDP|STP|VLD1)(\.P)?|VST1|MUL|UMULH|ADDS|ADCS?|SBCS|CMP|AND|EXTR|` +
		`VDUP|VMOVI|VADD|VCMEQ|VBIT) `)

	a64PublicAddress  = regexp.MustCompile(`\((R[017]|FP)\)`)
	a64PublicRegister = regexp.MustCompile(`\bR[0127]\b`)
	a64Address        = regexp.MustCompile(`\(R\d+([<.][^)]*)?\)`)
)

// a64Leaks reports whether an instruction could make a branch or an address depend on a secret.
func a64Leaks(instruction string) bool {
	if a64Public.MatchString(instruction) {
		return false
	}
	rest := a64PublicAddress.ReplaceAllString(instruction, "")
	return !a64Data.MatchString(rest) || a64PublicRegister.MatchString(rest) || a64Address.MatchString(rest)
}

// The test reads the assembler's listing, in which all macros are expanded.
func TestA64ConstantTime(t *testing.T) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	include := filepath.Join(strings.TrimSpace(string(root)), "pkg", "include")
	assemble := exec.Command("go", "tool", "asm", "-S", "-p", "scalar", "-I", include,
		"-o", filepath.Join(t.TempDir(), "a64.o"), "../scalar/a64_arm64.s")
	assemble.Env = append(os.Environ(), "GOARCH=arm64")
	listing, err := assemble.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, listing)
	}
	functions := 0
	for _, match := range regexp.MustCompile(`(?m)\((\S+:\d+)\)\t(.*)$`).FindAllStringSubmatch(string(listing), -1) {
		position, instruction := match[1], strings.ReplaceAll(match[2], "\t", " ")
		if strings.HasPrefix(instruction, "TEXT") {
			functions++
		}
		if a64Leaks(instruction) {
			t.Errorf("%s: %s", position, instruction)
		}
	}
	if functions != 6 {
		t.Errorf("%d functions, want 6", functions)
	}
}

func TestA64LeaksAreFound(t *testing.T) {
	for _, instruction := range []string{
		"CBZ R3, 16", "BCS 16", "TBZ $0, R19, 16", "JMP (R4)",
		"MOVD (R0), R2", "LDP (R0), (R7, R8)", "ADD R3, R0", "ADC ZR, R2", "MOVD index+32(FP), R2",
		"MOVD (R3), R4", "MOVD (R0)(R3<<3), R4", "STP (R8, R9), 16(R19)", "VLD1.P (R1)(R3), [V4.D2]",
		"UDIV R3, R4",
	} {
		if !a64Leaks(instruction) {
			t.Errorf("%s is accepted", instruction)
		}
	}
}
