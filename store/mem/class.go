package mem

import "math/bits"

const (
	smallMax  = 1 << 10  // largest size with classes 8 bytes apart
	mediumMax = 32 << 10 // largest size served by slabs

	smallClasses = smallMax / 8
	stepsPerSize = 16 // number of size classes per doubling above smallMax
	classes      = smallClasses + 5*stepsPerSize + 1

	// slabPagesMin is the shortest usual slab. With fewer pages, the span record would cost too much per object.
	slabPagesMin = 2
	// slabWaste limits the unusable bytes at the end of a slab to 1/slabWaste of its size.
	slabWaste = 64

	// shortSlabWaste replaces slabWaste for a slab that is shortened to reuse dirty pages.
	shortSlabWaste = 28
)

// classOf returns the size class for n bytes, 1 ≤ n ≤ mediumMax, and the class's object size.
func classOf(n int) (class, size int) {
	if n <= smallMax {
		class = (n + 7) >> 3
		return class, class << 3
	}
	width := bits.Len(uint(n - 1)) // 11 for 1025..2048
	shift := width - 5
	step := (n - 1) >> shift // 16..31
	return smallClasses + (width-11)*stepsPerSize + step - 15, (step + 1) << shift
}

// Cap returns how many bytes an allocation of n bytes really has. Sizes with the same Cap are interchangeable, for
// example in Free.
func Cap(n int) int {
	switch {
	case n <= smallMax:
		return (n + 7) &^ 7
	case n <= mediumMax:
		_, size := classOf(n)
		return size
	default:
		return (n + pageBytes - 1) &^ (pageBytes - 1)
	}
}

// slabPages returns the length in pages of a slab for objects of the given size: the shortest that wastes at most
// 1/slabWaste. Slabs must be small, because one live object keeps its whole slab from serving another size.
func slabPages(size int) uint32 {
	n := slabPagesMin * pageBytes
	for n%size > n/slabWaste {
		n += pageBytes
	}
	return uint32(n >> pageShift)
}
