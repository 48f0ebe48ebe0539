package resp

const (
	// longReply is the length from which the Writer moves a reply into parts (parts.go), or else grows Buf itself. append
	// grows by only a quarter, and so would copy a reply of a million elements five times over.
	longReply = 64 << 10

	// forecastMin is the number of elements from which the size of an aggregate is estimated in advance.
	forecastMin = 256
	// sampleMin is the fewest strings that a forecast is based on. growthMax limits the factor by which a forecast grows
	// Buf in one step.
	sampleMin = 8
	growthMax = 32
)

// forecast estimates the size of a long aggregate from its first strings. A buffer that keeps doubling leaves as much
// garbage as it holds. One that is sized in advance leaves almost none, and its unused capacity is never touched.
type forecast struct {
	// left is how many more strings the aggregate reply may have.
	left int
	// seen is the number of strings written since len(Buf) was equal to from.
	seen int
	from int
}

// expect starts a forecast for an aggregate of n strings, if n is large enough.
func (w *Writer) expect(n int) {
	if n >= forecastMin {
		w.long = forecast{left: n}
	}
}

// reserve grows Buf for a string of n bytes and the headers around it. It returns false if w.Space refuses the memory.
func (w *Writer) reserve(n int) bool {
	const headers = 64
	f, used := &w.long, len(w.Buf)
	if f.seen == 0 {
		f.from = used
	} else if used < f.from { // Buf has been replaced, so this is another reply.
		*f = forecast{from: used}
	}
	if need := used + n + headers; need > cap(w.Buf) {
		size := max(need, 2*used, f.capacity(used))
		if !w.HasRoom(size) {
			return false
		}
		w.Buf = append(make([]byte, 0, size), w.Buf...)
	}
	f.seen, f.left = f.seen+1, f.left-1
	return true
}

// capacity returns the next capacity for a buffer that holds used bytes, or 0 if there is no estimate. A large estimate
// is approached in several steps, the last being the largest, and is revised at each.
func (f *forecast) capacity(used int) int {
	if f.seen < sampleMin || f.left <= 0 {
		return 0
	}
	rest := float64(used-f.from) / float64(f.seen) * float64(f.left)
	size := float64(used) + rest + rest/16
	for size > float64(used*growthMax) {
		size /= growthMax / 2
	}
	return int(size)
}
