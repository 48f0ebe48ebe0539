package args

// Range converts the inclusive indexes first and last into slice bounds for a length of n, with 0 <= from <= to <= n.
// Negative indexes count from the end.
func Range(first, last int64, n int) (from, to int) {
	first, last = place(first, int64(n)), min(place(last, int64(n)), int64(n)-1)
	if first > last {
		return 0, 0
	}
	return int(first), int(last) + 1
}

// Elements is Range for the elements of a collection. If last lies before the first element it selects nothing, whereas
// Range, which serves strings, selects the first byte.
func Elements(first, last int64, n int) (from, to int) {
	if last < -int64(n) {
		return 0, 0
	}
	return Range(first, last, n)
}

func place(i, n int64) int64 {
	if i < 0 {
		return max(n+i, 0)
	}
	return i
}
