//go:build !amd64 || purego

package scalar

// ADX returns nil, because this build does not include the assembly kernel.
func ADX() *Kernel { return nil }
