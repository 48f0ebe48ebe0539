package resp

const (
	// longReply is the length from which the Writer makes parts, or else grows Buf itself. append adds a quarter, and so
	// would copy a reply of a million elements five times over.
	longReply = 64 << 10

	// forecastMin is the fewest elements of an aggregate whose length is forecast.
	forecastMin = 256
	// sampleMin is the fewest strings that a forecast rests on, growthMax how many times Buf grows at most by one.
	sampleMin = 8
	growthMax = 32
)

// forecast estimates the length of a long aggregate from its first strings. A buffer that doubles leaves as much
// garbage as it holds; one that is sized ahead leaves next to none, and room that is not used is never touched.
type forecast struct {
	left int // strings that may still come
	seen int // strings since Buf had the length from
	from int
}

// expect notes the header of an aggregate of n strings.
func (w *Writer) expect(n int) {
	if n >= forecastMin {
		w.long = forecast{left: n}
	}
}

// reserve makes room for a string of n bytes and for the headers around it. It reports false if Space has none.
func (w *Writer) reserve(n int) bool {
	const headers = 64
	f, used := &w.long, len(w.Buf)
	if f.seen == 0 {
		f.from = used
	} else if used < f.from { // another reply, in another buffer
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

// capacity returns the next size for a buffer with so many bytes used. It approaches the estimate in steps of which the
// last is the longest, and each is estimated again.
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
