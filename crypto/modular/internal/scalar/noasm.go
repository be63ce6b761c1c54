//go:build !amd64 || purego

package scalar

// ADX returns nil, because this build does not include the assembly kernel for amd64.
func ADX() *Kernel { return nil }
