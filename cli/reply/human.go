package reply

import (
	"strconv"
	"strings"

	"valkey/frontend/resp"
)

// empty holds the Human text for each kind of empty aggregate.
var empty = map[resp.Kind]string{
	resp.KindArray: "(empty array)", resp.KindMap: "(empty hash)", resp.KindSet: "(empty set)",
	resp.KindPush: "(empty push)",
}

// human appends v in the Human form, and a newline. Every line but the first begins with indent, since the caller has
// already written the element's number on the first.
func (s *Style) human(b []byte, v resp.Value, indent string) []byte {
	switch v.Kind {
	case resp.KindError, resp.KindBulkError:
		b = s.Clean(append(b, "(error) "...), v.Str)
	case resp.KindInt:
		b = strconv.AppendInt(append(b, "(integer) "...), v.Int, 10)
	case resp.KindDouble:
		b = append(append(b, "(double) "...), v.Str...)
	case resp.KindBulk:
		b = resp.AppendQuoted(b, v.Str)
	case resp.KindNull:
		b = append(b, "(nil)"...)
	case resp.KindBool:
		b = append(append(append(b, '('), truth(v)...), ')')
	case resp.KindArray, resp.KindSet, resp.KindPush, resp.KindMap:
		if len(v.Elems) > 0 {
			return s.elements(b, v, indent)
		}
		b = append(b, empty[v.Kind]...)
	default:
		b = s.Clean(b, Text(v))
	}
	return append(b, '\n')
}

// elements appends the elements of an aggregate, or the entries of a map, as a numbered list.
func (s *Style) elements(b []byte, v resp.Value, indent string) []byte {
	step, mark := 1, byte(')')
	switch v.Kind {
	case resp.KindMap:
		step, mark = 2, '#'
	case resp.KindSet:
		mark = '~'
	}
	width := len(strconv.Itoa(len(v.Elems) / step))
	inner := indent + strings.Repeat(" ", width+2)
	for i := 0; i+step <= len(v.Elems); i += step {
		if i > 0 {
			b = append(b, indent...)
		}
		number := strconv.Itoa(i/step + 1)
		b = append(b, inner[:width-len(number)]...)
		b = append(append(b, number...), mark, ' ')
		b = s.human(b, v.Elems[i], inner)
		if step == 1 {
			continue
		}
		b = append(b[:len(b)-1], " => "...)
		if value := v.Elems[i+1]; severalLines(value) {
			b = append(append(b, '\n'), inner...)
		}
		b = s.human(b, v.Elems[i+1], inner)
	}
	return b
}

// severalLines tells whether human writes more than one line.
func severalLines(v resp.Value) bool {
	n := len(v.Elems)
	if v.Kind == resp.KindMap {
		n /= 2
	}
	return n > 1 || n == 1 && severalLines(v.Elems[len(v.Elems)-1])
}
