package rdb

import (
	"encoding/binary"
	"math/bits"
)

// LZF is a sequence of two kinds of pieces. A byte below 32 is followed by one literal more than it says. Any other
// byte has in its upper three bits a length less 2 (7: another byte is to be added), and in its lower five, with the
// byte that ends the piece, how far back the copy begins, less 1.

const (
	lzfLiteralMax  = 32
	lzfMatchMin    = 3
	lzfMatchMax    = 264
	lzfDistanceMax = 1 << 13
	lzfRatioMax    = lzfMatchMax / 3 // bytes that one byte can become

	lzfTableBits = 12

	// After every so many places without a match the search takes larger steps: what cannot be compressed costs little.
	lzfPatienceBits = 3
	lzfStepMax      = 64
)

// compressor remembers where three bytes were seen last. Places count from base, that of the bytes at hand, which
// moves beyond everything that was noted before, so that the table need not be cleared between values.
type compressor struct {
	table [1 << lzfTableBits]uint32
	base  uint32
}

// compress appends the compressed form of src to dst, at most limit bytes. It reports false if that is not enough; what
// is behind dst is of no use then.
func (z *compressor) compress(dst, src []byte, limit int) ([]byte, bool) {
	if !z.begin(len(src)) {
		return dst, false
	}
	dst, ok := z.more(dst, src, 0, len(dst)+limit)
	z.base += uint32(len(src))
	return dst, ok
}

// begin makes the table fit for a value of so many bytes. It reports false for one that is too long.
func (z *compressor) begin(size int) bool {
	if size > 1<<31-1 {
		return false
	}
	if z.base == 0 || z.base > 1<<31 {
		clear(z.table[:])
		z.base = 1
	}
	return true
}

// more goes on with src, whose first bytes it had before, until dst is longer than the limit. The place of src is base,
// which the caller moves on.
func (z *compressor) more(dst, src []byte, had, limit int) ([]byte, bool) {
	base := z.base
	literal, misses := had, 0
	for i := had; i+4 <= len(src); {
		seen := binary.LittleEndian.Uint32(src[i:i+4:i+4]) << 8
		slot := seen * 2654435761 >> (32 - lzfTableBits)
		was := z.table[slot]
		z.table[slot] = base + uint32(i)
		from := int(was) - int(base)
		// Whether a slot is stale is a matter of chance, so the bytes are compared first: at 0 if from is negative.
		at := from &^ (from >> 63)
		if binary.LittleEndian.Uint32(src[at:at+4:at+4])<<8 != seen || from < 0 || i-from > lzfDistanceMax {
			misses++
			i += min(1+misses>>lzfPatienceBits, lzfStepMax)
			continue
		}
		misses = 0
		n := lzfMatchMin
		if src[from+n] == src[i+n] { // a branch that is guessed right lets the search go on before these loads end
			n = matchLen(src, from, i)
		}
		if count := i - literal; count <= lzfShort && cap(dst)-len(dst) > lzfShort && len(src)-literal >= lzfShort {
			dst = appendFewLiterals(dst, src[literal:], count)
		} else {
			dst = appendLiterals(dst, src[literal:i])
		}
		dst = appendMatch(dst, i-from-1, n)
		if len(dst) > limit {
			return dst, false
		}
		i += n
		literal = i
	}
	rest := src[literal:]
	if len(dst)+len(rest)+(len(rest)+lzfLiteralMax-1)/lzfLiteralMax > limit {
		return dst, false
	}
	return appendLiterals(dst, rest), true
}

// matchLen returns how long the bytes at i are those at from, up to the format's limit. Three are known to be.
func matchLen(src []byte, from, i int) int {
	end := min(len(src)-i, lzfMatchMax)
	n := lzfMatchMin
	for ; n+8 <= end; n += 8 {
		if x := word(src, from+n) ^ word(src, i+n); x != 0 {
			return n + bits.TrailingZeros64(x)/8
		}
	}
	for n < end && src[from+n] == src[i+n] {
		n++
	}
	return n
}

// word gives both ends of its slice, which spares the compiler's care for an empty one.
func word(p []byte, at int) uint64 { return binary.LittleEndian.Uint64(p[at : at+8 : at+8]) }

func appendLiterals(dst, p []byte) []byte {
	for len(p) > 0 {
		n := min(len(p), lzfLiteralMax)
		dst = append(dst, byte(n-1))
		dst = append(dst, p[:n]...)
		p = p[n:]
	}
	return dst
}

// appendFewLiterals appends n literals without a call or a branch. p has lzfShort bytes, and dst room for one more.
func appendFewLiterals(dst, p []byte, n int) []byte {
	room := dst[len(dst):][:1+lzfShort]
	room[0], *(*[lzfShort]byte)(room[1:]) = byte(n-1), [lzfShort]byte(p)
	return dst[:len(dst)+n+min(n, 1)]
}

func appendMatch(dst []byte, back, n int) []byte {
	n -= 2
	if n < 7 {
		return append(dst, byte(n<<5|back>>8), byte(back))
	}
	return append(dst, byte(7<<5|back>>8), byte(n-7), byte(back))
}

// CompressLZF is for others than files: it appends the compressed form of src to dst, at most limit bytes, and reports
// false if that is not enough.
func CompressLZF(dst, src []byte, limit int) ([]byte, bool) {
	var z compressor
	return z.compress(dst, src, limit)
}

// DecompressLZF fills dst exactly from src, and reports whether that is what src says.
func DecompressLZF(dst, src []byte) bool { return decompress(dst, src) }

// lzfShort is how many bytes one instruction copies. Most literals and matches are no longer, and are copied without a
// call. What follows overwrites the surplus.
const lzfShort = 16

// decompress fills dst exactly from src, and reports whether that is what src says.
func decompress(dst, src []byte) bool {
	at, in := 0, 0
	for {
		if at, in = shortPieces(dst, src, at, in); in == len(src) {
			return at == len(dst)
		}
		if at, in = anyPiece(dst, src, at, in); in < 0 {
			return false
		}
	}
}

// shortPieces decodes from src[in] to dst[at] as long as pieces are short, sound and far from both ends. It calls
// nothing, and so keeps its state in registers.
func shortPieces(dst, src []byte, at, in int) (int, int) {
	for at+lzfShort <= len(dst) && in+1+lzfShort <= len(src) {
		to, piece := (*[lzfShort]byte)(dst[at:at+lzfShort]), (*[1 + lzfShort]byte)(src[in:in+1+lzfShort])
		c := int(piece[0])
		if c < lzfShort {
			*to = [lzfShort]byte(piece[1:])
			at, in = at+c+1, in+c+2
			continue
		}
		n := c>>5 + 2
		back := int(piece[1])
		size := 2
		if c >= 7<<5 {
			n += back
			back = int(piece[2])
			size = 3
		}
		from := at - (c&31<<8 | back) - 1
		if c < lzfLiteralMax || n > lzfShort || from < 0 || from+n > at {
			break
		}
		*to = [lzfShort]byte(dst[from : from+lzfShort])
		at, in = at+n, in+size
	}
	return at, in
}

// anyPiece decodes one piece. The place in src that it returns is negative if the piece is wrong.
func anyPiece(dst, src []byte, at, in int) (int, int) {
	c, rest := int(src[in]), src[in+1:]
	if c < lzfLiteralMax {
		c++
		if c > len(rest) || c > len(dst)-at {
			return at, -1
		}
		return at + copy(dst[at:], rest[:c]), in + 1 + c
	}
	n := c>>5 + 2
	if c >= 7<<5 && len(rest) > 0 {
		n, rest = n+int(rest[0]), rest[1:]
	}
	if len(rest) == 0 {
		return at, -1
	}
	from, end := at-(c&31<<8|int(rest[0]))-1, at+n
	if from < 0 || end > len(dst) {
		return at, -1
	}
	for at < end { // a copy that feeds on itself doubles with each turn
		at += copy(dst[at:end], dst[from:at])
	}
	return at, len(src) - len(rest) + 1
}
