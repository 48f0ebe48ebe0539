package bloom

import (
	"math"
	"math/bits"

	"valkey/internal/crmath"
)

const (
	// FiltersMax bounds the filters of one value. Each lookup visits all of them.
	FiltersMax = 1 << 20
	// hashesMax is above what the smallest positive rate needs, which is 1,075 and some rounding.
	hashesMax = 1 << 11
	// bytesMax keeps sums of sizes from overflowing. No machine has that much memory.
	bytesMax = 1 << 50
	// rateMin is the smallest normal float64.
	rateMin = 0x1p-1022
)

// Shape is the size of one filter.
type Shape struct {
	Capacity int64 // items
	Bytes    int64
	Hashes   uint32 // bits for each item
}

// ShapeOf returns the smallest filter that holds a number of items at a false positive rate, 0 < rate < 1.
func ShapeOf(capacity int64, rate float64) Shape {
	ln2 := float64(math.Ln2) // a variable, so that the products round as valkey-bloom's do
	n := float64(capacity)
	bytes := min(math.Ceil(n*crmath.Log(rate)/(-8*(ln2*ln2))), bytesMax)
	return Shape{Capacity: capacity, Bytes: int64(bytes), Hashes: max(1, uint32(math.Round(bytes*8/n*ln2)))}
}

// next returns the filter that follows some, of which the last has a capacity and all together have a total.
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

// power multiplies by squaring. math.Pow rounds differently, and might size a filter otherwise than valkey-bloom.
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

// What valkey-bloom counts beside the bits. The same figures make a limit refuse the same commands.
const (
	valueOverhead  = 48
	filterOverhead = 208
	slotBytes      = 8
)

// Size returns the size of a value with so many filters and bytes of bits.
func Size(filters int, bytes int64) int64 {
	slots := 1
	if filters > 1 {
		slots = max(4, ceilPower(filters))
	}
	return valueOverhead + int64(slots)*slotBytes + int64(filters)*filterOverhead + bytes
}

func ceilPower(n int) int { return 1 << bits.Len(uint(n-1)) }

// SizeWith returns the size that counts against the limit before a filter is added.
func (b Bloom) SizeWith(next Shape) int64 { return b.Size() + filterOverhead + next.Bytes }

// Reach returns the capacity that a value grows to from a first one, until it has at least a goal or cannot grow any
// more within a limit of its size. The error says why it stays below the goal.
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
