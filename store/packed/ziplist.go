package packed

import "encoding/binary"

const (
	ziplistHead   = 10
	ziplistBigLen = 254
)

// WalkZiplist validates a ziplist and emits its elements. It returns what is wrong, or "". A ziplist's header has its
// total size, the offset of its last element and its count; each element begins with the previous element's length.
func WalkZiplist(b []byte, each func(Element)) (why string) {
	if len(b) < ziplistHead+1 || uint64(binary.LittleEndian.Uint32(b)) != uint64(len(b)) {
		return "a ziplist that tells another length"
	}
	p := b[ziplistHead:]
	n := 0
	last := ziplistHead
	before := uint64(0)
	for p[0] != end {
		told, first := uint64(p[0]), uint64(1)
		if told == ziplistBigLen {
			if len(p) < 6 {
				return "a ziplist ends within an element"
			}
			told, first = uint64(binary.LittleEndian.Uint32(p[1:])), 5
		}
		if told != before {
			return "an element of a ziplist tells another length of the one before"
		}
		head, size := ziplistElement(p[first:])
		whole := first + uint64(head) + size
		if head == 0 || whole >= uint64(len(p)) {
			return "an element of a ziplist reaches beyond its end"
		}
		each(ziplistValue(p[first:whole], head))
		n++
		last, before = len(b)-len(p), whole
		p = p[whole:]
	}
	if len(p) != 1 {
		return "a ziplist ends before its end"
	}
	if n > 0 && uint64(binary.LittleEndian.Uint32(b[4:])) != uint64(last) {
		return "a ziplist tells another last element"
	}
	if told := int(binary.LittleEndian.Uint16(b[8:])); told != countUnknown && told != n {
		return "a ziplist tells another number of elements"
	}
	return ""
}

// ziplistElement returns the sizes of the head and the data of the element at p. head is 0 if p has no valid head.
func ziplistElement(p []byte) (head int, size uint64) {
	if len(p) == 0 {
		return 0, 0
	}
	c := p[0]
	switch {
	case c < 0x40:
		return 1, uint64(c)
	case c < 0x80:
		if len(p) < 2 {
			return 0, 0
		}
		return 2, uint64(c&0x3f)<<8 | uint64(p[1])
	case c == 0x80:
		if len(p) < 5 {
			return 0, 0
		}
		return 5, uint64(binary.BigEndian.Uint32(p[1:]))
	case c == 0xc0:
		return 1, 2
	case c == 0xd0:
		return 1, 4
	case c == 0xe0:
		return 1, 8
	case c == 0xf0:
		return 1, 3
	case c == 0xfe:
		return 1, 1
	case c > 0xf0 && c < 0xfe: // the number is in the head
		return 1, 0
	}
	return 0, 0
}

// ziplistValue decodes p, which is one element without the leading length of the previous one. head is the size of its
// head.
func ziplistValue(p []byte, head int) Element {
	switch c := p[0]; {
	case c <= 0x80:
		return Element{Text: p[head:]}
	case c > 0xf0 && c < 0xfe:
		return Element{Num: int64(c&0x0f) - 1, IsNum: true}
	}
	return Element{Num: littleEndian(p[head:]), IsNum: true}
}
