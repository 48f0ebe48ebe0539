package json

import (
	"bytes"
	"strconv"

	"valkey/store"
)

// Type is the type of a value.
type Type uint8

// The types. An Integer was written without fraction or exponent and fits 64 bits; any other number is a Number, and
// keeps the text that it was written with.
const (
	Null Type = iota
	Bool
	Integer
	Number
	String
	Array
	Object
)

// String returns the name that JSON.TYPE replies.
func (t Type) String() string {
	return [...]string{"null", "boolean", "integer", "number", "string", "array", "object"}[t]
}

// Numeric reports whether the type is Integer or Number.
func (t Type) Numeric() bool { return t == Integer || t == Number }

// Container reports whether the type is Array or Object.
func (t Type) Container() bool { return t >= Array }

// Value is a view of a JSON value. A view of a stored value is valid until the next write to the store.
type Value struct {
	// env is nil unless the value is stored.
	env *store.Env
	// b is the packed value or tree handle, with no trailing bytes.
	b []byte
}

// Of returns the document that a key holds.
func Of(v store.Value) Value { return Value{v.Env, v.Body} }

var (
	packedFalse  = []byte{tagFalse}
	packedTrue   = []byte{tagTrue}
	packedNumber = appendNumber(nil, []byte("0.0"))
	packedZeros  = [...][]byte{
		Null: {tagNull}, Bool: packedFalse, Integer: {tagSmallInt}, Number: packedNumber,
		String: {tagShortString}, Array: {tagArray, 0}, Object: {tagObject, 0},
	}
)

// Zero returns the null, false, zero or empty value of type t.
func Zero(t Type) Value { return Value{b: packedZeros[t]} }

// Boolean returns true or false.
func Boolean(b bool) Value {
	if b {
		return Value{b: packedTrue}
	}
	return Value{b: packedFalse}
}

// Type returns the type.
func (v Value) Type() Type { return typeOf(v.b) }

// ID identifies a value within a document, whichever path led to it.
type ID *byte

// ID returns the identity of the value.
func (v Value) ID() ID { return &v.b[0] }

// Bool reports whether the value is true.
func (v Value) Bool() bool { return v.b[0] == tagTrue }

// Int returns the value of an Integer.
func (v Value) Int() int64 { return intOf(v.b) }

// Float returns an Integer or a Number as a float64. It is infinite for a number so large that only a Lenient Parser
// accepts it.
func (v Value) Float() float64 {
	if v.Type() == Integer {
		return float64(v.Int())
	}
	f, _ := strconv.ParseFloat(string(contentOf(v.b)), 64) // The only possible error is a range error.
	return f
}

// Text returns the unescaped bytes of a String. A string that is stored as a tree is assembled in scratch.
func (v Value) Text(scratch *[]byte) []byte {
	if !isTree(v.b) {
		return contentOf(v.b)
	}
	*scratch = (*scratch)[:0]
	v.runs(func(run []byte) bool {
		*scratch = append(*scratch, run...)
		return true
	})
	return *scratch
}

// Len returns the number of bytes in a String, elements in an Array or members in an Object.
func (v Value) Len() (n int) {
	if isTree(v.b) {
		root, _ := v.trees().read(rootOf(v.b))
		return root.count
	}
	content := contentOf(v.b)
	if v.Type() == String {
		return len(content)
	}
	for ; len(content) > 0; n++ {
		content = content[sizeOf(content):]
	}
	if v.Type() == Object {
		return n / 2
	}
	return n
}

// Bytes returns how much memory the value takes.
func (v Value) Bytes() int {
	if !isTree(v.b) {
		return len(v.b)
	}
	return len(v.b) + v.trees().weigh(v.b).bytes
}

// Index returns an element of an Array.
func (v Value) Index(i int) (element Value, ok bool) {
	if i < 0 {
		return Value{}, false
	}
	if isTree(v.b) {
		var p itemPath
		element.b = v.trees().find(&p, Array, rootOf(v.b), i)
	} else {
		content := contentOf(v.b)
		from, to := elementIn(content, i)
		element.b = content[from:to]
	}
	element.env = v.env
	return element, len(element.b) > 0
}

// Member returns a member of an Object.
func (v Value) Member(name []byte) (member Value, ok bool) {
	if isTree(v.b) {
		var p itemPath
		member.b = v.trees().findMember(&p, v.b, name)
	} else {
		content := contentOf(v.b)
		_, from, to := memberIn(content, name)
		member.b = content[from:to]
	}
	member.env = v.env
	return member, len(member.b) > 0
}

// elementIn returns the byte range of element i in packed content, or an empty range at the end if there is none.
func elementIn(content []byte, i int) (from, to int) {
	for ; from < len(content); i-- {
		to = from + sizeOf(content[from:])
		if i == 0 {
			return from, to
		}
		from = to
	}
	return from, from
}

// memberIn returns the offset of the named member in packed content, and the byte range of its value. If there is no
// such member, all three are len(content).
func memberIn(content, name []byte) (start, from, to int) {
	for start < len(content) {
		from = start + sizeOf(content[start:])
		to = from + sizeOf(content[from:])
		if bytes.Equal(contentOf(content[start:from]), name) {
			return start, from, to
		}
		start = to
	}
	return start, start, start
}

// Elements yields the elements of an Array.
func (v Value) Elements(yield func(int, Value) bool) {
	i := 0
	v.runs(func(run []byte) bool {
		for ; len(run) > 0; i++ {
			var element []byte
			if element, run = split(run); !yield(i, Value{v.env, element}) {
				return false
			}
		}
		return true
	})
}

// Members yields the members of an Object, in the order in which they were added.
func (v Value) Members(yield func(name []byte, member Value) bool) {
	numbered := isTree(v.b)
	v.runs(func(run []byte) bool {
		for len(run) > 0 {
			if numbered {
				_, run = splitSerial(run)
			}
			var name, member []byte
			name, run = split(run)
			if member, run = split(run); !yield(contentOf(name), Value{v.env, member}) {
				return false
			}
		}
		return true
	})
}

// runs yields the content of a value in pieces: all at once if it is packed, and leaf by leaf if it is a tree.
func (v Value) runs(yield func([]byte) bool) {
	if isTree(v.b) {
		v.trees().leaves(rootOf(v.b), yield)
	} else {
		yield(contentOf(v.b))
	}
}

func (v Value) trees() trees { return trees{env: v.env} }
