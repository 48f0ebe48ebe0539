package json

import (
	"bytes"
	"cmp"
)

// Compare orders two scalars. ok is false if they are containers or of different types; all numbers count as one type.
func Compare(a, b Value) (order int, ok bool) {
	switch ta, tb := a.Type(), b.Type(); {
	case ta == Integer && tb == Integer:
		return cmp.Compare(a.Int(), b.Int()), true
	case ta.Numeric() && tb.Numeric():
		return cmp.Compare(a.Float(), b.Float()), true
	case ta != tb || ta.Container():
		return 0, false
	case ta == String:
		var x, y []byte
		return bytes.Compare(a.Text(&x), b.Text(&y)), true
	default:
		return cmp.Compare(a.b[0], b.b[0]), true // false sorts before true
	}
}

// Equal reports whether v equals parsed, which must come from a Parser. The order of members does not matter.
func Equal(v, parsed Value) bool {
	typ := v.Type()
	switch {
	case typ == String && parsed.Type() == String && v.Len() != parsed.Len():
		return false
	case typ != parsed.Type() || !typ.Container():
		order, ok := Compare(v, parsed)
		return ok && order == 0
	case typ == Object:
		n := 0
		for name, want := range parsed.Members {
			if got, ok := v.Member(name); !ok || !Equal(got, want) {
				return false
			}
			n++
		}
		return n == v.Len()
	}
	rest := contentOf(parsed.b)
	for _, got := range v.Elements {
		if len(rest) == 0 {
			return false
		}
		var want []byte
		if want, rest = split(rest); !Equal(got, Value{b: want}) {
			return false
		}
	}
	return len(rest) == 0
}
