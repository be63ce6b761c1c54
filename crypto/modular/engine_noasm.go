//go:build !amd64 || purego

package modular

// This build does not contain the kernels for AVX2; see engine_avx2.go.

func avx2Engine(*engine) *engine                      { return nil }
func gatherFours([]uint64, int, [][]uint64, int) int  { return 0 }
func scatterFours([]uint64, int, [][]uint64, int) int { return 0 }
