package bits

import (
	"encoding/binary"
	"math"
	"slices"
)

// A HyperLogLog is stored as a string: "HYLL", an encoding byte, three unused bytes, the cached cardinality (8 bytes,
// whose highest bit marks it as stale), and the registers.
const (
	hllMagic = "HYLL"
	hllForm  = 4
	hllCard  = 8
	hllHead  = 16

	hllDense  = 0
	hllSparse = 1

	staleAt  = hllCard + 7
	staleBit = 0x80

	// HLLDenseSize is the length of a dense HyperLogLog.
	HLLDenseSize = hllHead + DenseBytes
)

// The sparse encoding stores the registers as runs:
//
//	00nnnnnn           n+1 zeroes
//	01nnnnnn nnnnnnnn  n+1 zeroes
//	1vvvvvnn           n+1 registers of v+1
const (
	runLong  = 0x40
	runValue = 0x80

	zeroesMax   = 64
	valueRunMax = 4
	valueMax    = 32

	joinedRuns = 5 // number of runs checked for merging after a change
)

// HLL is a string that IsHLL has accepted.
type HLL []byte

// IsHLL reports whether b has the header and length of a HyperLogLog. Its registers may still be corrupt; the methods
// that read them report that through their ok result.
func IsHLL(b []byte) bool {
	if len(b) < hllHead || string(b[:len(hllMagic)]) != hllMagic || b[hllForm] > hllSparse {
		return false
	}
	return b[hllForm] == hllSparse || len(b) == HLLDenseSize
}

// NewHLL appends an empty HyperLogLog, which is sparse.
func NewHLL(dst []byte) HLL {
	dst = append(dst, hllMagic...)
	dst = append(dst, hllSparse, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
	return append(dst, runLong|(Registers-1)>>8, (Registers-1)&0xff)
}

// Dense reports whether the registers are dense.
func (b HLL) Dense() bool { return b[hllForm] == hllDense }

// Cached returns the cached cardinality, and whether it is up to date.
func (b HLL) Cached() (n uint64, ok bool) {
	return binary.LittleEndian.Uint64(b[hllCard:]), b[staleAt]&staleBit == 0
}

// SetCached stores n as the cached cardinality and marks it as up to date.
func (b HLL) SetCached(n uint64) { binary.LittleEndian.PutUint64(b[hllCard:], n) }

// Stale marks the cached cardinality as out of date.
func (b HLL) Stale() { b[staleAt] |= staleBit }

// run is a decoded run of sparse registers: n registers of value v, encoded in size bytes. A size of 0 means that the
// input was truncated.
type run struct {
	n, size int
	v       byte
}

// shortRuns decodes the one-byte runs; n is 0 for the first byte of a two-byte run. A table lookup is faster than
// branching on zeroes versus values, which alternate unpredictably.
var shortRuns = func() (table [1 << 8]struct{ n, v byte }) {
	for c := range byte(runLong) {
		table[c].n = c + 1
	}
	for c := range byte(runValue) {
		table[runValue|c].n, table[runValue|c].v = c&3+1, c>>2+1
	}
	return table
}()

func firstRun(p []byte) run {
	if r := shortRuns[p[0]]; r.n != 0 {
		return run{int(r.n), 1, r.v}
	}
	if len(p) < 2 {
		return run{}
	}
	return run{(int(p[0]&0x3f)<<8 | int(p[1])) + 1, 2, 0}
}

func appendZeroes(dst []byte, n int) []byte {
	switch {
	case n == 0:
		return dst
	case n > zeroesMax:
		return append(dst, runLong|byte((n-1)>>8), byte(n-1))
	}
	return append(dst, byte(n-1))
}

func appendValues(dst []byte, v byte, n int) []byte {
	if n == 0 {
		return dst
	}
	return append(dst, runValue|(v-1)<<2|byte(n-1))
}

// Runs calls yield with the length and value of each run of a sparse HyperLogLog. It returns false if the runs are
// corrupt.
func (b HLL) Runs(yield func(n int, value byte)) (ok bool) {
	at := 0
	for p := b[hllHead:]; len(p) > 0; {
		r := firstRun(p)
		if r.size == 0 || at+r.n > Registers {
			return false
		}
		yield(r.n, r.v)
		at += r.n
		p = p[r.size:]
	}
	return at == Registers
}

// MergeInto raises each register of raw to that of b, where b's is greater. It returns false, leaving raw undefined, if
// b is corrupt.
func (b HLL) MergeInto(raw *Raw) (ok bool) {
	if b.Dense() {
		raw.Merge(b[hllHead:])
		return true
	}
	at := 0
	return b.Runs(func(n int, v byte) {
		for i := at; v > 0 && i < at+n; i++ {
			raw[i] = max(raw[i], v)
		}
		at += n
	})
}

// MergeInGo is MergeInto without SIMD, so that tests can compare the two. See HasSIMD.
func (b HLL) MergeInGo(raw *Raw) (ok bool) {
	if b.Dense() {
		mergeGo(raw, b[hllHead:HLLDenseSize], 0)
		return true
	}
	return b.MergeInto(raw)
}

// HasSIMD reports whether MergeInto uses SIMD instructions on this CPU.
func HasSIMD() bool { return hasAVX2 }

// ToDense converts b to the dense encoding, reusing its memory if the capacity allows, like append. If b is corrupt, it
// returns false and changes nothing.
func (b HLL) ToDense() (dense HLL, ok bool) {
	if b.Dense() {
		return b, true
	}
	var raw Raw
	if !b.MergeInto(&raw) {
		return b, false
	}
	return raw.Dense(b), true
}

// Dense replaces the registers of b with raw, in the dense encoding, and returns the result. Only b's header is kept.
func (raw *Raw) Dense(b HLL) HLL {
	b = slices.Grow(b, max(0, HLLDenseSize-len(b)))[:HLLDenseSize]
	b[hllForm] = hllDense
	raw.Pack(b[hllHead:])
	return b
}

// Has reports whether adding element would change nothing. b must be dense.
func (b HLL) Has(element []byte) bool {
	register, n := place(element)
	return denseGet(b[hllHead:], register) >= n
}

// Add adds an element and returns the updated HyperLogLog, like append. A sparse one becomes dense if it would exceed
// sparseMax bytes or a register's value is too large for a run. changed says whether a register changed; ok is false if
// b is corrupt.
func (b HLL) Add(element []byte, sparseMax int) (grown HLL, changed, ok bool) {
	register, n := place(element)
	return b.Set(register, n, sparseMax)
}

// AddAll calls Add for each element, and also returns how many of them changed a register.
func (b HLL) AddAll(elements [][]byte, sparseMax int) (grown HLL, changes int, ok bool) {
	from := runPosition{at: hllHead}
	for _, element := range elements {
		register, n := place(element)
		if b.Dense() && denseGet(b[hllHead:], register) >= n {
			continue
		}
		if register < from.first {
			from = runPosition{at: hllHead}
		}
		var changed bool
		if b, changed, ok = b.set(&from, register, n, sparseMax); !ok {
			return b, changes, false
		}
		if changed {
			changes++
		}
	}
	return b, changes, true
}

// Set is like Add, but raises the given register to at least n instead of hashing an element. n must not be 0.
func (b HLL) Set(register int, n byte, sparseMax int) (grown HLL, changed, ok bool) {
	return b.set(&runPosition{at: hllHead}, register, n, sparseMax)
}

// SetAll calls Set for each non-zero register of raw. b must not be corrupt.
func (b HLL) SetAll(raw *Raw, sparseMax int) HLL {
	from := runPosition{at: hllHead}
	for i := 0; i < Registers; i += registerWord {
		for register, x := i, word(raw[i:]); x != 0; register, x = register+1, x>>8 {
			if n := byte(x); n > 0 {
				b, _, _ = b.set(&from, register, n, sparseMax)
			}
		}
	}
	return b
}

// runPosition locates a sparse run: its byte offset and the index of its first register.
type runPosition struct{ at, first int }

// set implements Set. It searches the runs starting at *from, and advances *from to a run at which the search for a
// later register can start.
func (b HLL) set(from *runPosition, register int, n byte, sparseMax int) (grown HLL, changed, ok bool) {
	if b.Dense() {
		if denseGet(b[hllHead:], register) >= n {
			return b, false, true
		}
		denseSet(b[hllHead:], register, n)
		b.Stale()
		return b, true, true
	}
	if n > valueMax {
		return b.promote(register, n)
	}
	at, before, first, r := b.locate(*from, register)
	if r.size == 0 {
		return b, false, false
	}
	if at == before && at > hllHead { // join also needs the preceding run, so search again from the start.
		at, before, first, r = b.locate(runPosition{at: hllHead}, register)
	}
	if before < at {
		*from = runPosition{before, first - firstRun(b[before:]).n} // The change cannot affect earlier runs.
	}
	if r.v >= n {
		return b, false, true
	}
	var room [5]byte
	seq := room[:0]
	left, right := register-first, first+r.n-1-register
	if r.v == 0 {
		seq = appendZeroes(appendValues(appendZeroes(seq, left), n, 1), right)
	} else {
		seq = appendValues(appendValues(appendValues(seq, r.v, left), n, 1), r.v, right)
	}
	if by := len(seq) - r.size; by > 0 && len(b)+by > sparseMax {
		return b.promote(register, n)
	}
	b = slices.Replace(b, at, at+r.size, seq...)
	b = b.join(before)
	b.Stale()
	return b, true, true
}

// locate finds the run r that contains register, starting at from. It returns r's byte offset, the offset of the
// preceding run (equal to at if none was passed) and r's first register. r.size is 0 if the runs are corrupt.
func (b HLL) locate(from runPosition, register int) (at, before, first int, r run) {
	at = from.at
	before = from.at
	first = from.first
	for at < len(b) {
		// Fast path: advancing at does not depend on the result of the shortRuns lookup, so the CPU can run ahead.
		if n := int(shortRuns[b[at]].n); n != 0 && register >= first+n {
			before = at
			at++
			first += n
			continue
		}
		if r = firstRun(b[at:]); r.size == 0 || register < first+r.n {
			return at, before, first, r
		}
		before = at
		at += r.size
		first += r.n
	}
	return at, before, first, run{}
}

// join merges adjacent runs of equal value, examining up to joinedRuns runs from the byte offset at.
func (b HLL) join(at int) HLL {
	for left := joinedRuns; at < len(b) && left > 0; left-- {
		r := firstRun(b[at:])
		if r.size == 0 {
			break
		}
		if r.v > 0 && at+1 < len(b) {
			if next := firstRun(b[at+1:]); next.v == r.v && r.n+next.n <= valueRunMax {
				b[at+1] = runValue | (r.v-1)<<2 | byte(r.n+next.n-1)
				b = slices.Delete(b, at, at+1)
				continue
			}
		}
		at += r.size
	}
	return b
}

// promote converts b to the dense encoding and sets register, which must be lower, to n.
func (b HLL) promote(register int, n byte) (grown HLL, changed, ok bool) {
	dense, ok := b.ToDense()
	if !ok {
		return b, false, false
	}
	denseSet(dense[hllHead:], register, n)
	dense.Stale()
	return dense, true, true
}

// Count estimates the number of distinct elements added. ok is false if b is corrupt.
func (b HLL) Count() (n uint64, ok bool) {
	if b.Dense() {
		var raw Raw
		raw.Merge(b[hllHead:])
		return raw.Count(), true
	}
	var h [RegisterMax + 1]int
	// Zeros are summed outside h, or every other run would stall on the previous update of h[0].
	zeros, p := 0, b[hllHead:]
	for at := 0; at < len(p); at++ {
		switch c := p[at]; {
		case c >= runValue:
			h[c>>2&(valueMax-1)+1] += int(c&3) + 1
		case c < runLong:
			zeros += int(c) + 1
		case at+1 == len(p):
			return 0, false
		default:
			at++
			zeros += (int(c&0x3f)<<8 | int(p[at])) + 1
		}
	}
	h[0] = zeros
	registers := 0
	for _, n := range h[:valueMax+1] {
		registers += n
	}
	if registers != Registers {
		return 0, false
	}
	return estimate(&h), true
}

// Count estimates how many different elements were added.
func (raw *Raw) Count() uint64 {
	var h [RegisterMax + 1]int
	raw.Histogram(&h)
	return estimate(&h)
}

// estimate is the improved raw estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
// sketches", arXiv:1702.01284. The float64 conversions prevent fused multiply-add, which would make the result depend
// on the architecture.
func estimate(h *[RegisterMax + 1]int) uint64 {
	const m, alpha = Registers, 0.721347520444481703680 // 1 / (2 ln 2)
	z := m * tau(float64(m-h[runMax])/m)
	for i := runMax - 1; i >= 1; i-- {
		z = float64(z+float64(h[i])) * 0.5
	}
	z += float64(m * sigma(float64(h[0])/m))
	return uint64(math.Round(alpha * m * m / z))
}

func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	for y, z := 1.0, x; ; y += y {
		x *= x
		last := z
		z += float64(x * y)
		if z == last {
			return z
		}
	}
}

func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	for y, z := 1.0, 1-x; ; {
		x = math.Sqrt(x)
		last := z
		y *= 0.5
		z -= float64(float64((1-x)*(1-x)) * y)
		if z == last {
			return z / 3
		}
	}
}
