package lua

import (
	"encoding/binary"
	"strings"
	"unsafe"
)

// Kind is the type of a value, in Lua's own order.
type Kind uint8

// The kinds. Light userdata is a bare identifier without its own metatable, such as cjson.null.
const (
	KindNil Kind = iota
	KindBool
	KindLight
	KindNumber
	KindString
	KindTable
	KindFunction
	KindUserdata
	KindThread
)

var kindNames = [...]string{
	"nil", "boolean", "userdata", "number", "string", "table", "function", "userdata", "thread",
}

// String returns the name that Lua's type function returns.
func (k Kind) String() string { return kindNames[k] }

// object is the header of everything that a Value can point to.
type object struct {
	kind  Kind
	flags uint8
	// mark is the heap.epoch of the last collection that reached the object.
	mark uint16
	// hash is a string's hash, once flagHashed is set. For other objects it is a unique number from heap.id.
	hash uint32
}

const (
	flagHashed   = 1 << iota // The string's hash is valid.
	flagCompared             // The long string has been compared byte by byte before; see heap.equalBytes.
	flagReadOnly             // Scripts may not write to the table.
)

// Value is a Lua value: 16 bytes, passed by value, never an interface. The zero Value is nil. Values of different
// states must not be mixed.
//
// p is nil for nil. For a number, boolean or light userdata it points to a shared tag, and n holds the value. Otherwise
// it points to the object. One comparison of p therefore identifies a number, and storing a number over a number needs
// no write barrier.
type Value struct {
	p unsafe.Pointer
	n float64
}

var (
	numberTag = object{kind: KindNumber}
	boolTag   = object{kind: KindBool}
	lightTag  = object{kind: KindLight}
	deadTag   = object{kind: KindLight} // see deadKey
)

// Number makes a number.
func Number(f float64) Value { return Value{unsafe.Pointer(&numberTag), f} }

// Int makes a Lua number from i.
func Int(i int) Value { return Number(float64(i)) }

// Bool makes a boolean.
func Bool(b bool) Value {
	if b {
		return Value{unsafe.Pointer(&boolTag), 1}
	}
	return Value{unsafe.Pointer(&boolTag), 0}
}

// Light makes a light userdata, which equals any other with the same id. Light(0) is C's null pointer.
func Light(id uint32) Value { return Value{unsafe.Pointer(&lightTag), float64(id)} }

// Kind is the value's type.
func (v Value) Kind() Kind {
	if v.p == nil {
		return KindNil
	}
	return (*object)(v.p).kind
}

// IsNil reports whether v is Lua's nil.
func (v Value) IsNil() bool { return v.p == nil }

// IsNumber reports whether v is a number. A numeric string is not.
func (v Value) IsNumber() bool { return v.p == unsafe.Pointer(&numberTag) }

// IsString reports whether v is a string.
func (v Value) IsString() bool { return v.Kind() == KindString }

// Truthy is false for nil and false only.
func (v Value) Truthy() bool { return v.p != nil && (v.p != unsafe.Pointer(&boolTag) || v.n != 0) }

// Float returns the value of v, which must be a number.
func (v Value) Float() float64 { return v.n }

// Text returns the bytes of a string, or "" for every other kind. The result shares the value's memory, which never
// changes.
func (v Value) Text() string {
	if v.Kind() != KindString {
		return ""
	}
	return v.str().text()
}

// Table returns v as a table, or nil if it is of another kind.
func (v Value) Table() *Table {
	if v.Kind() != KindTable {
		return nil
	}
	return (*Table)(v.p)
}

// Function returns v as a function, or nil if it is of another kind.
func (v Value) Function() *Function {
	if v.Kind() != KindFunction {
		return nil
	}
	return (*Function)(v.p)
}

func (v Value) str() *str { return (*str)(v.p) }

// Same is Lua's rawequal. It compares numbers by value, strings by their bytes, and other objects by identity.
func (v Value) Same(w Value) bool {
	if v.p == w.p {
		return v.n == w.n // n is 0 in values that point at an object
	}
	return v.p != nil && w.p != nil && v.Kind() == KindString && w.Kind() == KindString && v.str().equal(w.str())
}

// str is the header of a string. The n bytes follow it in the same allocation, which Go's collector never scans.
type str struct {
	object
	n int
}

const strHeader = int(unsafe.Sizeof(str{}))

// newStr allocates a string of n bytes, all of which the caller must fill. It uses a strings.Builder to get memory that
// is not zeroed first.
func newStr(n int) *str {
	var b strings.Builder
	b.Grow(strBytes(n))
	b.WriteByte(0)
	s := (*str)(unsafe.Pointer(unsafe.StringData(b.String())))
	*s = str{object: object{kind: KindString}, n: n}
	if n >= longStr {
		s.setTwin(0)
	}
	return s
}

// A string of at least longStr bytes is followed by twinBytes that hold its twin number, which is shared by strings
// already found equal; see heap.equalBytes.
const (
	longStr   = 256
	twinBytes = 8
)

// strBytes is the size of the allocation for a string of n bytes.
func strBytes(n int) int {
	if n >= longStr {
		return strHeader + n + twinBytes
	}
	return strHeader + max(n, 1) // At least one byte, so that data never points past the allocation.
}

func (s *str) tail() []byte        { return unsafe.Slice(s.data(), s.n+twinBytes)[s.n:] }
func (s *str) twin() uint64        { return binary.LittleEndian.Uint64(s.tail()) }
func (s *str) setTwin(twin uint64) { binary.LittleEndian.PutUint64(s.tail(), twin) }

func (s *str) data() *byte   { return (*byte)(unsafe.Add(unsafe.Pointer(s), strHeader)) }
func (s *str) bytes() []byte { return unsafe.Slice(s.data(), s.n) }
func (s *str) text() string  { return unsafe.String(s.data(), s.n) }
func (s *str) value() Value  { return Value{p: unsafe.Pointer(s)} }

func (s *str) equal(o *str) bool {
	if s == o {
		return true
	}
	if s.n != o.n || s.flags&o.flags&flagHashed != 0 && s.hash != o.hash {
		return false
	}
	return s.text() == o.text()
}

// sum returns the string's hash, which is computed on first use.
func (s *str) sum() uint32 {
	if s.flags&flagHashed == 0 {
		s.setHash()
	}
	return s.hash
}

// setHash is kept apart so that sum is inlined.
//
//go:noinline
func (s *str) setHash() {
	s.hash = hashText(s.text())
	s.flags |= flagHashed
}

// hashText is 32-bit murmur3 with the length as its seed, as in Valkey's Lua. The order of pairs() depends on it.
func hashText(t string) uint32 {
	const c1, c2 = 0xcc9e2d51, 0x1b873593
	h := uint32(len(t))
	mix := func(k uint32) uint32 {
		k *= c1
		return (k<<15 | k>>17) * c2
	}
	b := t
	for ; len(b) >= 4; b = b[4:] {
		h ^= mix(uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16 | uint32(b[3])<<24)
		h = (h<<13|h>>19)*5 + 0xe6546b64
	}
	if len(b) > 0 {
		k := uint32(b[0])
		if len(b) > 1 {
			k |= uint32(b[1]) << 8
		}
		if len(b) > 2 {
			k |= uint32(b[2]) << 16
		}
		h ^= mix(k)
	}
	h ^= uint32(len(t))
	h ^= h >> 16
	h *= 0x85ebca6b
	h ^= h >> 13
	h *= 0xc2b2ae35
	return h ^ h>>16
}
