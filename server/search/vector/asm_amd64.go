package vector

import "golang.org/x/sys/cpu"

// hasAVX2 tells whether the kernels of asm_amd64.s may be called.
var hasAVX2 = cpu.X86.HasAVX2 && cpu.X86.HasFMA

// dotAVX2 sums the products of n floats of a query with those of each row, and prefetches the next rows. n is a
// multiple of lineFloats that is not zero.
//
//go:noescape
func dotAVX2(query *float32, rows, next *rowGroup, n int, sums *[lanes]float32)

// squaresAVX2 is dotAVX2 for the squares of the differences.
//
//go:noescape
func squaresAVX2(query *float32, rows, next *rowGroup, n int, sums *[lanes]float32)

// dotPackedAVX2 is dotAVX2 for vectors that are packed into 16 bits per element.
//
//go:noescape
func dotPackedAVX2(query *float32, rows, next *rowGroup, n int, sums *[lanes]float32)

// squaresPackedAVX2 is squaresAVX2 for vectors that are packed into 16 bits per element.
//
//go:noescape
func squaresPackedAVX2(query *float32, rows, next *rowGroup, n int, sums *[lanes]float32)

// prefetchRows prefetches the first bytes of each listed row of the array at base. It never faults.
//
//go:noescape
func prefetchRows(base *uint32, rowBytes, bytes int, rows []uint32)
