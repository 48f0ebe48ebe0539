package json

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"valkey/store/mem"
)

// A packed value begins with a tag byte (in hex below), which gives its type and how to find its end.
//
//	00..3f  a string of 0 to 63 bytes, none of which needs an escape in JSON text
//	40..7f  the integers 0 to 63
//	80..9f  a number, as text of 1 to 31 bytes
//	a0..a7  an integer in 1 to 8 bytes, little-endian
//	a8..aa  null, false, true
//	b0..b2  a handle: references to the root of a tree and to an object's name index, 5 bytes each
//	c0..c9  a length in 1 byte, or in 5 if the tag is odd, followed by the content
//
// An array's content is its elements; an object's is a name and a value for each member. Neither contains a handle: any
// container that encloses a tree is itself a tree.
const (
	tagShortString = 0x00
	tagSmallInt    = 0x40
	tagShortNumber = 0x80
	tagInt         = 0xa0
	tagNull        = 0xa8
	tagFalse       = 0xa9
	tagTrue        = 0xaa
	tagStringTree  = 0xb0
	tagArrayTree   = 0xb1
	tagObjectTree  = 0xb2
	tagString      = 0xc0
	tagEscaped     = 0xc2 // a string with bytes that need escapes in JSON text
	tagNumber      = 0xc4
	tagArray       = 0xc6
	tagObject      = 0xc8
	wide           = 1

	shortStringMax = 63
	smallIntMax    = 63
	shortNumberMax = 31
	narrowMax      = 255

	narrowHeadBytes = 2
	wideHeadBytes   = 6
	handleBytes     = 11
)

// tagInfo is the type and total size in bytes that a tag implies. size is 0 if a length follows the tag.
type tagInfo struct {
	typ  Type
	size uint8
}

var tags = func() (t [256]tagInfo) {
	for n := range uint8(shortStringMax + 1) {
		t[tagShortString+n], t[tagSmallInt+n] = tagInfo{String, 1 + n}, tagInfo{Integer, 1}
	}
	for n := range uint8(shortNumberMax + 1) {
		t[tagShortNumber+n] = tagInfo{Number, 1 + n}
	}
	for n := range uint8(8) {
		t[tagInt+n] = tagInfo{Integer, 2 + n}
	}
	t[tagNull] = tagInfo{Null, 1}
	t[tagFalse] = tagInfo{Bool, 1}
	t[tagTrue] = tagInfo{Bool, 1}
	for tag, typ := range [...]Type{String, Array, Object} {
		t[tagStringTree+tag] = tagInfo{typ, handleBytes}
	}
	for i, typ := range [...]Type{String, String, Number, Array, Object} {
		t[tagString+2*i].typ, t[tagString+2*i+wide].typ = typ, typ
	}
	return t
}()

func typeOf(v []byte) Type { return tags[v[0]].typ }

// sizeOf returns the length of the value that b begins with.
func sizeOf(b []byte) int {
	if n := tags[b[0]].size; n != 0 {
		return int(n)
	}
	if b[0]&wide == 0 {
		return narrowHeadBytes + int(b[1])
	}
	return wideHeadBytes + int(get40(b[1:]))
}

// split returns the value that b begins with, and what follows it.
func split(b []byte) (v, rest []byte) {
	n := sizeOf(b)
	return b[:n], b[n:]
}

// contentOf returns what follows the tag and the length of a value.
func contentOf(v []byte) []byte {
	switch {
	case v[0] < tagString:
		return v[1:]
	case v[0]&wide == 0:
		return v[narrowHeadBytes:]
	default:
		return v[wideHeadBytes:]
	}
}

func isEscaped(v []byte) bool { return v[0]&^wide == tagEscaped }

// oversized reports whether a packed value has to be stored as a tree.
func oversized(v []byte) bool { return len(v) > wideHeadBytes+packedMax && typeOf(v) != Number }

func headSize(n int) int {
	if n <= narrowMax {
		return narrowHeadBytes
	}
	return wideHeadBytes
}

// appendHead appends a value's header: a tag, which must be tagString or above, and the content length n.
func appendHead(b []byte, tag byte, n int) []byte {
	if n <= narrowMax {
		return append(b, tag, byte(n))
	}
	return append40(append(b, tag|wide), uint64(n))
}

// openHead reserves space for a header whose content length is not known yet; closeHead fills it in.
func openHead(b []byte) []byte { return slices.Grow(b, wideHeadBytes)[:len(b)+wideHeadBytes] }

// closeHead writes the header that openHead reserved at offset at. Content moves only if it is short enough for the
// narrow header.
func closeHead(b []byte, at int, tag byte) []byte {
	content := b[at+wideHeadBytes:]
	head := appendHead(b[:at], tag, len(content))
	if len(content) <= narrowMax {
		return append(head, content...)
	}
	return b
}

func appendStringHead(b []byte, n int, escaped bool) []byte {
	switch {
	case escaped:
		return appendHead(b, tagEscaped, n)
	case n <= shortStringMax:
		return append(b, tagShortString+byte(n))
	default:
		return appendHead(b, tagString, n)
	}
}

func appendString(b, s []byte) []byte {
	return append(appendStringHead(b, len(s), needsEscapes(s)), s...)
}

func appendNumber(b, text []byte) []byte {
	if len(text) <= shortNumberMax {
		return append(append(b, tagShortNumber+byte(len(text))), text...)
	}
	return append(appendHead(b, tagNumber, len(text)), text...)
}

func appendInt(b []byte, n int64) []byte {
	if uint64(n) <= smallIntMax {
		return append(b, tagSmallInt+byte(n))
	}
	size := bits.Len64(uint64(n^n>>63))/8 + 1 // bytes needed, including a sign bit
	b = binary.LittleEndian.AppendUint64(append(b, tagInt+byte(size-1)), uint64(n))
	return b[:len(b)-8+size]
}

func intOf(v []byte) int64 {
	if v[0] < tagInt {
		return int64(v[0] - tagSmallInt)
	}
	n := int64(int8(v[len(v)-1]))
	for i := len(v) - 2; i > 0; i-- {
		n = n<<8 | int64(v[i])
	}
	return n
}

func isTree(v []byte) bool { return v[0]&0xf0 == tagStringTree }

func rootOf(handle []byte) mem.Ref  { return mem.Ref(get40(handle[1:])) }
func indexOf(handle []byte) mem.Ref { return mem.Ref(get40(handle[6:])) }

func setRoot(handle []byte, r mem.Ref)  { append40(handle[:1], uint64(r)) }
func setIndex(handle []byte, r mem.Ref) { append40(handle[:6], uint64(r)) }

func appendHandle(b []byte, typ Type, root, index mem.Ref) []byte {
	return append40(append40(append(b, tagStringTree+byte(typ-String)), uint64(root)), uint64(index))
}

func get40(b []byte) uint64 { return uint64(binary.LittleEndian.Uint32(b)) | uint64(b[4])<<32 }

func append40(b []byte, n uint64) []byte {
	return append(binary.LittleEndian.AppendUint32(b, uint32(n)), byte(n>>32))
}
