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

// Value is a view of a JSON value. One that is stored is good until the next write to the store.
type Value struct {
	env *store.Env // nil unless it is stored
	b   []byte     // exactly the packed value or handle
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

// Zero returns the value of a type that is false, zero or empty.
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

// ID tells the values of a document apart, however they were reached.
type ID *byte

// ID returns the identity of the value.
func (v Value) ID() ID { return &v.b[0] }

// Bool reports whether the value is true.
func (v Value) Bool() bool { return v.b[0] == tagTrue }

// Int returns an Integer.
func (v Value) Int() int64 { return intOf(v.b) }

// Float returns an Integer or a Number. It is infinite for a number that only a lenient Parser takes.
func (v Value) Float() float64 {
	if v.Type() == Integer {
		return float64(v.Int())
	}
	f, _ := strconv.ParseFloat(string(contentOf(v.b)), 64) // fails only by range
	return f
}

// Text returns the bytes of a String, without escapes. A long one is put together in scratch.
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

// Len returns the bytes of a String, the elements of an Array or the members of an Object.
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

// elementIn returns where an element lies among packed ones: nowhere, at their end, if there are not so many.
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

// memberIn returns where a packed member begins and where its value lies: at the end, if there is none of that name.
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

// runs yields the content of a value: all of a packed one, or leaf by leaf.
func (v Value) runs(yield func([]byte) bool) {
	if isTree(v.b) {
		v.trees().leaves(rootOf(v.b), yield)
	} else {
		yield(contentOf(v.b))
	}
}

func (v Value) trees() trees { return trees{env: v.env} }
