package rdb

import (
	"encoding/binary"
	"math/bits"
)

// LZF data is a sequence of literal runs and matches ("pieces"). A byte c below 32 is followed by c+1 literal bytes.
// Any other byte starts a match: its upper three bits are the length minus 2 (if 7, the next byte is added), and its
// lower five bits, with the match's last byte, are the distance back minus 1.

const (
	lzfLiteralMax  = 32
	lzfMatchMin    = 3
	lzfMatchMax    = 264
	lzfDistanceMax = 1 << 13
	lzfRatioMax    = lzfMatchMax / 3 // most output bytes per compressed byte

	lzfTableBits = 12

	// After every 2^lzfPatienceBits misses in a row, the search step grows by one, so incompressible data costs little.
	lzfPatienceBits = 3
	lzfStepMax      = 64
)

// compressor is a hash table of where each three-byte sequence was last seen. Positions are stored with base added;
// base advances past all earlier positions after each value, so the table need not be cleared between values.
type compressor struct {
	table [1 << lzfTableBits]uint32
	base  uint32
}

// compress appends the compressed form of src to dst. If that needs more than limit bytes, it returns false, and the
// bytes appended are garbage.
func (z *compressor) compress(dst, src []byte, limit int) ([]byte, bool) {
	if !z.begin(len(src)) {
		return dst, false
	}
	dst, ok := z.more(dst, src, 0, len(dst)+limit)
	z.base += uint32(len(src))
	return dst, ok
}

// begin prepares the table for a value of size bytes. It returns false if the value is too long to compress.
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

// more compresses src[had:], with src[:had] as history for matches. It returns false once dst would be longer than
// limit. z.base must be the position of src[0]; the caller advances it.
func (z *compressor) more(dst, src []byte, had, limit int) ([]byte, bool) {
	base := z.base
	literal, misses := had, 0
	for i := had; i+4 <= len(src); {
		seen := binary.LittleEndian.Uint32(src[i:i+4:i+4]) << 8
		slot := seen * 2654435761 >> (32 - lzfTableBits)
		was := z.table[slot]
		z.table[slot] = base + uint32(i)
		from := int(was) - int(base)
		// Whether a slot is stale is unpredictable, so compare the bytes first, at index 0 if from is negative.
		at := from &^ (from >> 63)
		if binary.LittleEndian.Uint32(src[at:at+4:at+4])<<8 != seen || from < 0 || i-from > lzfDistanceMax {
			misses++
			i += min(1+misses>>lzfPatienceBits, lzfStepMax)
			continue
		}
		misses = 0
		n := lzfMatchMin
		// When this branch is predicted correctly, the search continues before the loads complete.
		if src[from+n] == src[i+n] {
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

// matchLen returns the length of the match between src[from:] and src[i:], up to the format's limit. The first three
// bytes are known to match.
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

// word loads eight bytes. The full slice expression saves the compiler's extra code for a possibly empty slice.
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

// appendFewLiterals appends the first n bytes of p as literals, without a call or a branch. p must have lzfShort bytes,
// and dst must have spare capacity for lzfShort+1.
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

// CompressLZF appends the compressed form of src to dst, for users other than RDB files. It returns false if that needs
// more than limit bytes.
func CompressLZF(dst, src []byte, limit int) ([]byte, bool) {
	var z compressor
	return z.compress(dst, src, limit)
}

// DecompressLZF decompresses src into dst, and reports whether src was valid and filled dst exactly.
func DecompressLZF(dst, src []byte) bool { return decompress(dst, src) }

// lzfShort is how many bytes one instruction copies. Most literal runs and matches fit, so they are copied as lzfShort
// bytes without a call; the next piece overwrites the excess.
const lzfShort = 16

// decompress decompresses src into dst, and reports whether src was valid and filled dst exactly.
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

// shortPieces decodes from src[in] to dst[at] as long as the literal runs and matches are short, valid and far from the
// ends of both buffers. It returns the new at and in. It makes no calls, so its state stays in registers.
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

// anyPiece decodes one literal run or match from src[in] to dst[at], and returns the new at and in. The returned in is
// negative if the input is invalid.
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
	for at < end { // An overlapping match doubles the length copied in each iteration.
		at += copy(dst[at:end], dst[from:at])
	}
	return at, len(src) - len(rest) + 1
}
