package lua

import (
	"encoding/binary"
	"strings"
	"unsafe"
)

// Kind is the type of a value, in Lua's own order.
type Kind uint8

// The kinds. Light userdata is a bare mark without a metatable of its own, such as cjson.null.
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

// String is the name that type() gives.
func (k Kind) String() string { return kindNames[k] }

// object begins everything that a value may point at.
type object struct {
	kind  Kind
	flags uint8
	mark  uint16 // the collection that reached it last
	hash  uint32 // of a string, its hash once flagHashed is set; of all others a number of their own
}

const (
	flagHashed   = 1 << iota // string: hash is valid
	flagCompared             // string: its bytes were compared with another's
	flagReadOnly             // table: writes are refused
)

// Value is a Lua value: 16 bytes, passed by value, never an interface. The zero Value is nil. Values of different
// states must not meet.
//
// p is nil for nil, the address of a tag for what lies in n, else the object. One look at p therefore tells numbers
// from the rest, and a store of a number over a number needs no write barrier.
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

// Int makes a number of an integer.
func Int(i int) Value { return Number(float64(i)) }

// Bool makes a boolean.
func Bool(b bool) Value {
	if b {
		return Value{unsafe.Pointer(&boolTag), 1}
	}
	return Value{unsafe.Pointer(&boolTag), 0}
}

// Light makes a light userdata: equal to every other one of the same id. Light(0) is C's null pointer.
func Light(id uint32) Value { return Value{unsafe.Pointer(&lightTag), float64(id)} }

// Kind is the value's type.
func (v Value) Kind() Kind {
	if v.p == nil {
		return KindNil
	}
	return (*object)(v.p).kind
}

// IsNil tells nil from all else.
func (v Value) IsNil() bool { return v.p == nil }

// IsNumber tells numbers; strings that read as a number are none.
func (v Value) IsNumber() bool { return v.p == unsafe.Pointer(&numberTag) }

// IsString tells strings.
func (v Value) IsString() bool { return v.Kind() == KindString }

// Truthy is false for nil and false only.
func (v Value) Truthy() bool { return v.p != nil && (v.p != unsafe.Pointer(&boolTag) || v.n != 0) }

// Float is the value of a number. The value must be one.
func (v Value) Float() float64 { return v.n }

// Text is the bytes of a string, "" for every other kind. It shares the value's memory, which never changes.
func (v Value) Text() string {
	if v.Kind() != KindString {
		return ""
	}
	return v.str().text()
}

// Table is the table, or nil for every other kind.
func (v Value) Table() *Table {
	if v.Kind() != KindTable {
		return nil
	}
	return (*Table)(v.p)
}

// Function is the function, or nil for every other kind.
func (v Value) Function() *Function {
	if v.Kind() != KindFunction {
		return nil
	}
	return (*Function)(v.p)
}

func (v Value) str() *str { return (*str)(v.p) }

// Same is Lua's rawequal: numbers by value, strings by their bytes, the rest by identity.
func (v Value) Same(w Value) bool {
	if v.p == w.p {
		return v.n == w.n // n is 0 in values that point at an object
	}
	return v.p != nil && w.p != nil && v.Kind() == KindString && w.Kind() == KindString && v.str().equal(w.str())
}

// str is a string: this header, and its bytes behind it in the same allocation, which the collector never scans.
type str struct {
	object
	n int
}

const strHeader = int(unsafe.Sizeof(str{}))

// newStr makes a string with room for n bytes, all of which the caller fills. A strings.Builder gives memory that is
// not zeroed first.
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

// longStr is the length from which a string has a twin number after its bytes: see heap.equalBytes.
const (
	longStr   = 256
	twinBytes = 8
)

// strBytes is the size of the allocation for a string of n bytes.
func strBytes(n int) int {
	if n >= longStr {
		return strHeader + n + twinBytes
	}
	return strHeader + max(n, 1) // so that data never points behind the allocation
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

// sum is the string's hash, reckoned when a table first asks for it.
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

// hashText is murmur3 of 32 bits with the length as its seed, as in Valkey's Lua: the order of pairs() hangs on it.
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
