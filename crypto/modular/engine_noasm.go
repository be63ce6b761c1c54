//go:build !amd64 || purego

package modular

// avx2Engine returns nil, because this build does not contain its kernels.
func avx2Engine(*engine) *engine { return nil }
