package packed

import "encoding/binary"

const zipmapBigLen = 254

// WalkZipmap validates a zipmap and emits its fields and values alternately, skipping the unused bytes that may follow
// a value. It returns what is wrong, or "".
func WalkZipmap(b []byte, each func(Element)) (why string) {
	if len(b) < 2 {
		return "a zipmap without an end"
	}
	p, n := b[1:], 0
	for p[0] != end {
		field, head := zipmapLen(p)
		if head == 0 || field+uint64(head) >= uint64(len(p)) {
			return "a field of a zipmap reaches beyond its end"
		}
		each(Element{Text: p[head : uint64(head)+field]})
		p = p[field+uint64(head):]
		value, head := zipmapLen(p)
		if head == 0 || len(p) <= head {
			return "a value of a zipmap reaches beyond its end"
		}
		whole := value + uint64(head) + 1 + uint64(p[head])
		if whole >= uint64(len(p)) {
			return "a value of a zipmap reaches beyond its end"
		}
		each(Element{Text: p[head+1 : uint64(head)+1+value]})
		n++
		p = p[whole:]
	}
	switch {
	case len(p) != 1:
		return "a zipmap ends before its end"
	case n == 0:
		return "a zipmap without a field"
	case b[0] < zipmapBigLen && int(b[0]) != n:
		return "a zipmap tells another number of fields"
	}
	return ""
}

// zipmapLen decodes the length at the start of p. head is the size of its encoding, or 0 if that is invalid.
func zipmapLen(p []byte) (n uint64, head int) {
	switch {
	case p[0] < zipmapBigLen:
		return uint64(p[0]), 1
	case p[0] > zipmapBigLen || len(p) < 5:
		return 0, 0
	}
	n = uint64(binary.LittleEndian.Uint32(p[1:]))
	if n < zipmapBigLen {
		return 0, 0
	}
	return n, 5
}
