package store

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
)

// The types of modules. Valkey gives them all the number 5 and tells them apart by name.
const (
	JSON  Type = 7
	Bloom Type = 8

	// ModuleType is the type number that statistics and digests use for every module type.
	ModuleType Type = 5
	// Opaque is the type of all values of loaded libraries; see OpaqueType. Types does not yield it.
	Opaque = ModuleType
)

// Module returns the name of the module that a type belongs to; it is empty for the types of the core.
func (t Type) Module() string {
	switch t {
	case JSON:
		return "json"
	case Bloom:
		return "bf"
	default:
		return ""
	}
}

// Class returns the number that Valkey uses for t. All module types share one number, ModuleType.
func (t Type) Class() Type {
	if t.Module() != "" {
		return ModuleType
	}
	return t
}

// Tally holds the totals that INFO reports for all values of a module's type. The type's kind keeps it up to date. A
// deleted value counts until it is freed.
type Tally struct {
	Values, Bytes int64
	// Parts counts the sub-filters of Bloom filters.
	Parts           int64
	Items, Capacity int64
	// Moved and Stayed count the allocations that compaction has moved and left in place.
	Moved, Stayed int64
}

// Tally returns the totals that INFO reports for all values of the module type t, for updating.
func (env *Env) Tally(t Type) *Tally { return &env.tallies[t] }

// Tally returns the totals that INFO reports for all values of the module type t.
func (s *Store) Tally(t Type) Tally { return s.env.tallies[t] }

// ModuleCode is the Form.Code (RDB type byte) of the values of all modules. It is followed by a ModuleID, then fields
// that each begin with a tag, then an end mark. Package rdb writes and reads the id and the end mark; the type's Form
// handles the fields in between.
const ModuleCode = 7

// ModuleID identifies a module's type and encoding version in files: nine 6-bit letters, then a 10-bit version.
type ModuleID uint64

const (
	moduleLetters     = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	moduleNameLetters = 9
	moduleVersionBits = 10
)

// NewModuleID returns the id of a type's name and an encoding version.
func NewModuleID(name string, version int) (id ModuleID) {
	for _, c := range name {
		id = id<<6 | ModuleID(strings.IndexRune(moduleLetters, c))
	}
	return id<<moduleVersionBits | ModuleID(version)
}

// ParseModuleID is NewModuleID with validation: it reports whether name and version form a valid id.
func ParseModuleID(name string, version int) (ModuleID, bool) {
	if len(name) != moduleNameLetters || strings.Trim(name, moduleLetters) != "" || version>>moduleVersionBits != 0 {
		return 0, false
	}
	id := NewModuleID(name, version)
	return id, id != 0
}

// SameType reports whether two ids have the same name.
func (id ModuleID) SameType(other ModuleID) bool { return (id^other)>>moduleVersionBits == 0 }

// Name returns the name of the type.
func (id ModuleID) Name() string {
	var name [moduleNameLetters]byte
	id >>= moduleVersionBits
	for i := len(name) - 1; i >= 0; i-- {
		name[i] = moduleLetters[id&63]
		id >>= 6
	}
	return string(name[:])
}

// Version returns the encoding version.
func (id ModuleID) Version() int { return int(id & (1<<moduleVersionBits - 1)) }

// The tags of the parts of a module's value.
const (
	ModuleEnd = iota
	ModuleSigned
	ModuleUnsigned
	ModuleFloat
	ModuleDouble
	ModuleString
)

// ModuleWriter writes the parts of a module's value.
type ModuleWriter struct{ To PartWriter }

// Unsigned writes a number.
func (w ModuleWriter) Unsigned(n uint64) {
	w.To.Count(ModuleUnsigned)
	w.To.Number(n)
}

// Float writes a number.
func (w ModuleWriter) Float(f float32) {
	w.To.Count(ModuleFloat)
	w.To.Raw(binary.LittleEndian.AppendUint32(nil, math.Float32bits(f)))
}

// Double writes a number.
func (w ModuleWriter) Double(f float64) {
	w.To.Count(ModuleDouble)
	w.To.Raw(binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)))
}

// String writes a string.
func (w ModuleWriter) String(p []byte) {
	w.To.Count(ModuleString)
	w.To.Text(p)
}

// BeginString announces a string that is written in pieces: exactly n bytes must follow, by To.Raw.
func (w ModuleWriter) BeginString(n int) {
	w.To.Count(ModuleString)
	w.To.Count(n)
}

// ModuleReader reads the parts of a module's value. After its first error it returns zeros, and Err has the error.
type ModuleReader struct {
	From PartReader
	Err  error
}

// tag reads the tag of the next part, and reports whether it is the expected one.
func (r *ModuleReader) tag(want uint64) bool {
	if r.Err != nil {
		return false
	}
	var got uint64
	if got, r.Err = r.From.Number(); r.Err == nil && got != want {
		r.Err = r.From.Corrupt(fmt.Sprintf("a part with the tag %d stands where one with %d belongs", got, want))
	}
	return r.Err == nil
}

// Unsigned reads a number.
func (r *ModuleReader) Unsigned() (n uint64) {
	if r.tag(ModuleUnsigned) {
		n, r.Err = r.From.Number()
	}
	return n
}

// Signed reads a number. Servers have always saved signed numbers under the tag of unsigned ones.
func (r *ModuleReader) Signed() int64 { return int64(r.Unsigned()) }

// Float reads a number.
func (r *ModuleReader) Float() float32 {
	if !r.tag(ModuleFloat) {
		return 0
	}
	var b []byte
	if b, r.Err = r.From.Raw(4); r.Err != nil {
		return 0
	}
	return math.Float32frombits(binary.LittleEndian.Uint32(b))
}

// Double reads a number.
func (r *ModuleReader) Double() float64 {
	if !r.tag(ModuleDouble) {
		return 0
	}
	var b []byte
	if b, r.Err = r.From.Raw(8); r.Err != nil {
		return 0
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b))
}

// String reads a string.
func (r *ModuleReader) String() (p []byte) {
	if r.tag(ModuleString) {
		p, r.Err = r.From.Text()
	}
	return p
}
