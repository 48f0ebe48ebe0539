//go:build !amd64

package vector

const (
	hasAVX2 = false
	noAVX2  = "BUG: vector: no AVX2"
)

func dotAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic(noAVX2) }

func squaresAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic(noAVX2) }

func dotPackedAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic(noAVX2) }

func squaresPackedAVX2(_ *float32, _, _ *rowGroup, _ int, _ *[lanes]float32) { panic(noAVX2) }

func prefetchRows(_ *uint32, _, _ int, _ []uint32) {}
