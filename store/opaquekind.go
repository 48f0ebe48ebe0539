package store

import (
	"errors"
	"fmt"
)

// opaqueKind is the Kind of all values whose types come from loaded module libraries. Such a value counts as one
// element and refers to nothing in the arena. A module's callbacks need the value's key, which a Kind does not know, so
// code that saves, loads, copies or digests such a value calls its OpaqueType instead.
type opaqueKind struct{}

const needsKey = "BUG: the value of a library is used without its key"

var opaqueForm = Form{Code: ModuleCode}

// Type implements Kind.
func (opaqueKind) Type() Type { return Opaque }

// Len implements Kind.
func (opaqueKind) Len(Value) int { return 1 }

// DropsEmpty implements Kind.
func (opaqueKind) DropsEmpty() bool { return false }

// Outside implements Kind.
func (opaqueKind) Outside(Value) int { return 0 }

// Free implements Kind. A module frees a value in one call, not in steps, so a value that is costly to free is left for
// Reclaim or handed to a background worker.
func (opaqueKind) Free(v Value, _ int) (more bool) {
	switch v.Body[opaqueState] {
	case opaqueCostly:
		v.Body[opaqueState] = opaqueLive
		return true
	case opaqueLarge:
		v.opaque.worker.Free(v.opaque.take(v.Body))
		return true // Reporting more makes the value count as lazily freed.
	case opaqueLive:
		v.opaque.free(v.Body)
	}
	return false
}

// Compact implements Kind.
func (opaqueKind) Compact(Value, uint64, int) (next uint64) { return 0 }

// Check implements Kind.
func (opaqueKind) Check(v Value) error {
	switch {
	case len(v.Body) != opaqueBodyBytes:
		return fmt.Errorf("the value of a library has %d bytes", len(v.Body))
	case v.Body[opaqueState] != opaqueRetired && v.opaque.get(v.Body).Type == nil:
		return errors.New("the type of a value has been removed")
	}
	return nil
}

// Forms implements Kind. It returns none, because libraries add and remove their types at run time.
func (opaqueKind) Forms() []Form { return nil }

// Form implements Kind.
func (opaqueKind) Form(Value, int) Form { return opaqueForm }

// Copy implements Kind.
func (opaqueKind) Copy(Value) { panic(needsKey) }

// Walk implements Kind.
func (opaqueKind) Walk(Value, uint64, int, func(Element)) (next uint64) { panic(needsKey) }

// Add implements Kind.
func (opaqueKind) Add(*Edit, Element) error { panic(needsKey) }

// Digest implements Kind.
func (opaqueKind) Digest(Value, *Digest) { panic(needsKey) }

// Commands implements Kind.
func (opaqueKind) Commands([]byte, []Element, func(argv ...[]byte)) { panic(needsKey) }
