package bloom

import (
	"math"
	"math/bits"

	"valkey/internal/crmath"
)

const (
	// FiltersMax bounds the filters of one value. Each lookup visits all of them.
	FiltersMax = 1 << 20
	// hashesMax bounds Shape.Hashes. The smallest positive rate needs 1,075 hash functions, plus some for rounding.
	hashesMax = 1 << 11
	// bytesMax keeps sums of sizes from overflowing. No machine has that much memory.
	bytesMax = 1 << 50
	// rateMin is the smallest normal float64.
	rateMin = 0x1p-1022
)

// Shape is the size of one filter.
type Shape struct {
	// Capacity is the number of items that the filter is sized for.
	Capacity int64
	Bytes    int64
	// Hashes is the number of bits that each item sets.
	Hashes uint32
}

// ShapeOf returns the smallest filter that holds capacity items at the given false positive rate, 0 < rate < 1.
func ShapeOf(capacity int64, rate float64) Shape {
	ln2 := float64(math.Ln2) // A variable rather than a constant, so that the products round as in valkey-bloom.
	n := float64(capacity)
	bytes := min(math.Ceil(n*crmath.Log(rate)/(-8*(ln2*ln2))), bytesMax)
	return Shape{Capacity: capacity, Bytes: int64(bytes), Hashes: max(1, uint32(math.Round(bytes*8/n*ln2)))}
}

// next returns the shape of the filter to append to a value that has the given number of filters. capacity is that of
// the last filter, and total that of all of them.
func (s *Settings) next(filters int, capacity, total int64) (Shape, error) {
	if s.Expansion == 0 {
		return Shape{}, ErrFull
	}
	if filters >= FiltersMax {
		return Shape{}, ErrFilters
	}
	rate := s.Rate * power(s.Tightening, filters)
	if rate <= rateMin {
		return Shape{}, ErrRateZero
	}
	if capacity > (math.MaxInt64-total)/int64(s.Expansion) {
		return Shape{}, ErrCapacity
	}
	return ShapeOf(capacity*int64(s.Expansion), rate), nil
}

// power computes x to the n by repeated squaring. math.Pow rounds differently, and might give a filter a different size
// than valkey-bloom does.
func power(x float64, n int) float64 {
	product := 1.0
	for ; n > 0; n >>= 1 {
		if n&1 != 0 {
			product *= x
		}
		x *= x
	}
	return product
}

// The overheads in bytes that valkey-bloom adds to the size of the bitmaps. Using the same figures makes the size limit
// refuse the same commands.
const (
	valueOverhead  = 48
	filterOverhead = 208
	slotBytes      = 8
)

// Size returns the size that valkey-bloom reports for a value with the given number of filters and total bitmap bytes.
func Size(filters int, bytes int64) int64 {
	slots := 1
	if filters > 1 {
		slots = max(4, ceilPower(filters))
	}
	return valueOverhead + int64(slots)*slotBytes + int64(filters)*filterOverhead + bytes
}

func ceilPower(n int) int { return 1 << bits.Len(uint(n-1)) }

// SizeWith returns the size to check against the limit before the filter next is added.
func (b Bloom) SizeWith(next Shape) int64 { return b.Size() + filterOverhead + next.Bytes }

// Reach simulates the growth of a value whose first filter has capacity first, and returns the total capacity reached.
// It stops at goal, or when the value cannot grow or would exceed limit bytes; err then says why it fell short.
func (s *Settings) Reach(first, goal, limit int64) (total int64, err error) {
	var bytes int64
	for shape, filters := ShapeOf(first, s.Rate), 1; ; filters++ {
		bytes += shape.Bytes
		if Size(filters, bytes) > min(limit, bytesMax) {
			return total, ErrSize
		}
		total += shape.Capacity
		if total >= goal {
			return total, nil
		}
		if shape, err = s.next(filters, shape.Capacity, total); err != nil {
			return total, err
		}
	}
}
