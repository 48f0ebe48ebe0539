package args

// Range turns a first and a last place among n, both included, negative ones counted from the end, into a slice's
// bounds: 0 <= from <= to <= n.
func Range(first, last int64, n int) (from, to int) {
	first, last = place(first, int64(n)), min(place(last, int64(n)), int64(n)-1)
	if first > last {
		return 0, 0
	}
	return int(first), int(last) + 1
}

// Elements is Range among elements: a last place before the first element selects none, where of a string's bytes it
// selects the first.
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
