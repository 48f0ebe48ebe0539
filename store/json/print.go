package json

import (
	"slices"
	"strconv"
)

// AppendJSON appends the value as text without white space.
func (v Value) AppendJSON(b []byte) []byte {
	if !isTree(v.b) {
		return appendPacked(b, v.b)
	}
	return (&Format{}).Append(slices.Grow(b, v.TextLen()), v, 0)
}

// TextLen returns how many bytes AppendJSON appends.
func (v Value) TextLen() int { return v.trees().weigh(v.b).text }

// AppendFloat appends a number with 17 significant digits, as %.17g does in C.
func AppendFloat(b []byte, f float64) []byte {
	const exactMax = 1 << 53
	if n := int64(f); f != 0 && -exactMax < f && f < exactMax && float64(n) == f {
		return strconv.AppendInt(b, n, 10)
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}

func literal(v []byte) string { return [...]string{"null", "false", "true"}[v[0]-tagNull] }

func appendPacked(b, v []byte) []byte {
	content := contentOf(v)
	switch typeOf(v) {
	case String:
		if isEscaped(v) {
			return AppendQuoted(b, content)
		}
		return append(append(append(b, '"'), content...), '"')
	case Integer:
		return strconv.AppendInt(b, intOf(v), 10)
	case Number:
		return append(b, content...)
	case Array:
		for b = append(b, '['); len(content) > 0; {
			v, content = split(content)
			b = appendPacked(b, v)
			if len(content) > 0 {
				b = append(b, ',')
			}
		}
		return append(b, ']')
	case Object:
		for b = append(b, '{'); len(content) > 0; {
			v, content = split(content)
			b = append(appendPacked(b, v), ':')
			v, content = split(content)
			b = appendPacked(b, v)
			if len(content) > 0 {
				b = append(b, ',')
			}
		}
		return append(b, '}')
	default:
		return append(b, literal(v)...)
	}
}

// Format specifies the white space of printed JSON, and limits the memory that printing may take.
type Format struct {
	// Indent is written once per nesting level at the start of a line.
	Indent []byte
	// Newline is written before each element and member, and after the last.
	Newline []byte
	// Space is written after each colon.
	Space []byte

	// BytesMax limits the total white space of all texts written with this Format. Beyond it, white space is omitted.
	BytesMax int
	spent    int

	// HasRoom, if not nil, is asked before a long text's buffer grows to n bytes. Once it refuses, the text is discarded.
	HasRoom func(n int) bool
	starved bool
}

// Starved reports whether text was discarded because HasRoom refused.
func (f *Format) Starved() bool { return f.starved }

// reserve grows b for n more bytes if HasRoom allows it, and reports whether the caller should write them.
func (f *Format) reserve(b []byte, n int) ([]byte, bool) {
	// brackets is slack for closing brackets, which are appended without a call of reserve.
	const long, brackets = 256 << 10, 32 << 10
	if f.starved {
		return b[:0], false
	}
	need := len(b) + n + brackets
	if need <= max(cap(b), long) || f.HasRoom == nil {
		return b, true
	}
	size := max(need+long, 2*len(b))
	f.starved = !f.HasRoom(size)
	if f.starved {
		return b[:0], false
	}
	return append(make([]byte, 0, size), b...), true
}

// textMax returns an upper bound on the length of the value's text without white space, in constant time.
func (v Value) textMax() int {
	// In the worst case one byte becomes six: a control character becomes \u0000, and a one-byte tag "false,".
	const expansion = 6
	if isTree(v.b) {
		return v.TextLen()
	}
	return expansion * len(v.b)
}

// Exceeded reports whether white space was left out because of BytesMax.
func (f *Format) Exceeded() bool { return f.spent > f.BytesMax }

// Append appends v as text, at the given level of indentation.
func (f *Format) Append(b []byte, v Value, level int) []byte {
	b, ok := f.reserve(b, v.textMax())
	typ, empty := v.Type(), true
	switch {
	case !ok:
		return b
	case !isTree(v.b) && (!typ.Container() || len(f.Indent)+len(f.Newline)+len(f.Space) == 0):
		return appendPacked(b, v.b)
	case typ == String:
		b = append(b, '"')
		for run := range v.runs {
			b = appendEscaped(b, run)
		}
		return append(b, '"')
	case typ == Array:
		b = append(b, '[')
		for _, element := range v.Elements {
			b, empty = f.Append(f.AppendSeparator(b, empty, level+1), element, level+1), false
		}
	default:
		b = append(b, '{')
		for name, member := range v.Members {
			b, empty = f.Append(f.AppendName(f.AppendSeparator(b, empty, level+1), name), member, level+1), false
		}
	}
	if !empty {
		b = f.AppendBreak(b, level)
	}
	return append(b, closerOf(typ))
}

func closerOf(typ Type) byte { return `"]}`[typ-String] }

// AppendSeparator appends what precedes an element or member: a comma, unless it is the first, and a line break.
func (f *Format) AppendSeparator(b []byte, first bool, level int) []byte {
	if !first && !f.starved {
		b = append(b, ',')
	}
	return f.AppendBreak(b, level)
}

// AppendBreak appends Newline and the indentation for level.
func (f *Format) AppendBreak(b []byte, level int) []byte {
	n := len(f.Newline) + level*len(f.Indent)
	f.spent += n
	if n == 0 || f.Exceeded() {
		return b
	}
	b, ok := f.reserve(b, n)
	if !ok {
		return b
	}
	b = append(b, f.Newline...)
	for range level {
		b = append(b, f.Indent...)
	}
	return b
}

// AppendName appends a member's quoted name, a colon and Space.
func (f *Format) AppendName(b, name []byte) []byte {
	b, ok := f.reserve(b, len(name)+len(f.Space))
	if !ok {
		return b
	}
	b = append(AppendQuoted(b, name), ':')
	f.spent += len(f.Space)
	if f.Exceeded() {
		return b
	}
	return append(b, f.Space...)
}
