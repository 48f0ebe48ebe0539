//go:build !amd64

package vector

const hasAVX2 = false

func dotAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic("BUG: vector: no AVX2") }

func squaresAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic("BUG: vector: no AVX2") }

func prefetchLinks(*uint32) {}
