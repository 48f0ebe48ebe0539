//go:build cgo

package modhost

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"unsafe"

	"valkey/frontend/session"
	"valkey/store"
)

// DataType is a type of values that a module has created: a store.OpaqueType.
type DataType struct {
	handle
	module  *Module
	id      store.ModuleID
	methods typeMethods

	// rewriteNeedsKeys is true once the type's aof_rewrite has tried to call a command, which it cannot do here. The
	// callback is then no longer used.
	rewriteNeedsKeys bool
}

// typeMethods has the layout of the module's struct. Each version adds fields at the end.
type typeMethods struct {
	version                                  uint64
	load, save, rewrite, usage, digest, free callback

	// Version 2 adds loadAux, saveAux and auxPlaces.
	loadAux, saveAux callback
	auxPlaces        int32

	// Version 3 adds effort, unlink, copy and a callback that defragments, which is never called.
	effort, unlink, copy, _ callback
	// Version 4 adds variants of four callbacks, which get the key from a context.
	usage2, effort2, unlink2, copy2 callback
	// Version 5 adds saveAux2, which may save nothing.
	saveAux2 callback
}

// methodBytes is the size of typeMethods in each version.
var methodBytes = [...]uintptr{
	1: unsafe.Offsetof(typeMethods{}.loadAux), 2: unsafe.Offsetof(typeMethods{}.effort),
	3: unsafe.Offsetof(typeMethods{}.usage2), 4: unsafe.Offsetof(typeMethods{}.saveAux2), 5: unsafe.Sizeof(typeMethods{}),
}

// Failures of a type's callbacks.
var (
	errUnloadTypes = errors.New("the module exports one or more module-side data types, can't unload")
	errNoCopy      = errors.New("not supported for this module key")
	errCopyFailed  = errors.New("module key failed to copy")
	errNoCallback  = errors.New("the module has no callback for it")
	errLoadRefused = errors.New("the module has refused it")
)

func apiGetTypeMethodVersion() int { return len(methodBytes) - 1 }

func apiCreateDataType(ctx *Context, name string, encoding int, methods *uint64) *DataType {
	m := ctx.module
	id, valid := store.ParseModuleID(name, encoding)
	if !m.loading || *methods == 0 {
		return nil
	}
	if !valid {
		m.log(session.LogWarning, "A module cannot create its type: a name has 9 letters, digits, '-' or '_', and an "+
			"encoding is from 0 to 1023", session.LogText("type", name), session.LogInt("encoding", encoding))
		return nil
	}
	t := &DataType{module: m, id: id}
	words := methodBytes[min(*methods, uint64(len(methodBytes)-1))] / unsafe.Sizeof(*methods)
	copy(unsafe.Slice(&t.methods.version, words), unsafe.Slice(methods, words))
	if err := host.engine.Store.AddOpaqueType(t); err != nil {
		m.log(session.LogWarning, "A module cannot create its type", session.LogErr(err))
		return nil
	}
	t.handle = newHandle(t)
	m.types++
	m.cleanups = append(m.cleanups, t.remove)
	return t
}

// remove unregisters the type of a module that has failed to load, and deletes any keys of the type that it has made.
func (t *DataType) remove() {
	defer t.release()
	st := host.engine.Store
	if st.RemoveOpaqueType(t) {
		return
	}
	for db := range st.Each {
		var keys [][]byte
		for en := range db.All {
			if typeOf(en) == t {
				keys = append(keys, bytes.Clone(en.Key()))
			}
		}
		host.engine.Keyspace.Delete(db.ID(), keys)
	}
	for more := true; !st.RemoveOpaqueType(t) && more; {
		more = st.Reclaim(math.MaxInt32)
	}
}

// typeOf returns the type of a module's value, and nil for any other entry or none.
func typeOf(en store.Entry) *DataType {
	if !en.Exists() || en.Type() != store.Opaque {
		return nil
	}
	return en.Opaque().Type.(*DataType)
}

func apiModuleTypeGetType(k *Key) *DataType { return typeOf(k.entry()) }

func apiModuleTypeGetValue(k *Key) uintptr {
	en := k.entry()
	if typeOf(en) == nil {
		return 0
	}
	return uintptr(host.engine.Store.DB(k.db).OpenOpaque(en).Pointer)
}

func apiModuleTypeSetValue(k *Key, t *DataType, value uintptr) error {
	if !k.writable() || k.entries != nil {
		return errFailed
	}
	k.closeView()
	w := k.write()
	w.SetOpaque(store.OpaqueValue{Type: t, Pointer: store.Pointer(value)}, store.NoExpire)
	w.Noted(0)
	return nil
}

func apiModuleTypeReplaceValue(k *Key, t *DataType, value uintptr, old *uintptr) error {
	if !k.writable() || t == nil || typeOf(k.entry()) != t {
		return errFailed
	}
	w := k.write()
	setOptional(old, uintptr(w.ReplaceOpaque(store.OpaqueValue{Type: t, Pointer: store.Pointer(value)}).Pointer))
	w.Noted(0)
	return nil
}

// ID implements store.OpaqueType.
func (t *DataType) ID() store.ModuleID { return t.id }

// LoadsBeside implements store.OpaqueType.
func (t *DataType) LoadsBeside() bool { return t.module.has(optionHandlesAsyncLoad) }

// LoadsBeside implements persist.Libraries: it reports whether all modules support async loads, during which the old
// data still serves. Even a module without a data type must support them, as it would miss the flush event.
func (h *Host) LoadsBeside() bool {
	return !slices.ContainsFunc(h.modules, func(m *Module) bool { return !m.has(optionHandlesAsyncLoad) })
}

// MisledByUpload implements persist.Libraries. The values of an RDB file uploaded with LOADRDB are loaded before the
// flush that removes the old data. A module that indexes its values as it loads them, and clears that index at a flush,
// would lose the new values from its index.
func (h *Host) MisledByUpload() string {
	for _, l := range h.events.listeners[eventFlush] {
		if l.module.types > 0 && !l.module.has(optionHandlesAsyncLoad) {
			return l.module.name
		}
	}
	return ""
}

// Save implements store.OpaqueType.
func (t *DataType) Save(w store.ModuleWriter, at store.KeyRef, p store.Pointer) error {
	if !t.methods.save.exists() {
		return errNoCallback
	}
	c := t.beginFrozen(at)
	defer c.end()
	c.w = w
	t.methods.save.call(c.word(), uintptr(p))
	return nil
}

// SaveAux implements store.OpaqueType.
func (t *DataType) SaveAux(w store.ModuleWriter, when store.AuxSection) bool {
	save, optional := t.methods.saveAux2, true
	if !save.exists() {
		save, optional = t.methods.saveAux, false
	}
	if !save.exists() || t.methods.auxPlaces&int32(when) == 0 {
		return false
	}
	c := t.beginFrozen(nowhere)
	defer c.end()
	c.w = w
	save.call(c.word(), uintptr(when))
	return c.wrote || !optional
}

// Load implements store.OpaqueType.
func (t *DataType) Load(r *store.ModuleReader, at store.KeyRef, version int) (store.Pointer, error) {
	if !t.methods.load.exists() {
		return 0, errNoCallback
	}
	c := t.beginLoad(at)
	defer c.end()
	p, returned := c.load(t.methods.load, r, version, 0)
	if !returned || p == 0 {
		return 0, c.refusal()
	}
	return store.Pointer(p), nil
}

// LoadAux implements store.OpaqueType.
func (t *DataType) LoadAux(r *store.ModuleReader, when store.AuxSection, version int) error {
	if !t.methods.loadAux.exists() {
		return errNoCallback
	}
	c := t.beginLoad(nowhere)
	defer c.end()
	if result, returned := c.load(t.methods.loadAux, r, version, when); !returned || int32(result) != statusOK {
		return c.refusal()
	}
	return nil
}

// Rewrite implements store.OpaqueType.
func (t *DataType) Rewrite(at store.KeyRef, p store.Pointer) [][][]byte {
	if !t.methods.rewrite.exists() || t.rewriteNeedsKeys {
		return nil
	}
	c := t.beginFrozen(at)
	defer c.end()
	t.methods.rewrite.call(c.word(), c.key(), uintptr(p))
	if c.refusedCall {
		t.rewriteNeedsKeys = true
		t.module.log(session.LogNotice,
			"A module calls commands to rewrite its type, so the AOF gets RESTORE commands instead",
			session.LogText("type", t.id.Name()))
	}
	if c.refusedCall || c.io.failed != 0 {
		return nil
	}
	return c.commands
}

// Copy implements store.OpaqueType.
func (t *DataType) Copy(from, to store.KeyRef, p store.Pointer) (store.Pointer, error) {
	c := t.beginFrozen(from)
	defer c.end()
	target := c.target(to)
	var made uintptr
	switch m := &t.methods; {
	case m.copy2.exists():
		made = m.copy2.call(c.word(), uintptr(p))
	case m.copy.exists():
		made = m.copy.call(c.key(), target, uintptr(p))
	default:
		return 0, errNoCopy
	}
	if made == 0 {
		return 0, errCopyFailed
	}
	return store.Pointer(made), nil
}

// callWithKey calls the newer callback if it exists, and else the older one; the two differ only in how they are told
// the key. If neither exists, it returns its last argument.
func (t *DataType) callWithKey(newer, older callback, at store.KeyRef, p store.Pointer, otherwise uintptr) uintptr {
	if !newer.exists() && !older.exists() {
		return otherwise
	}
	c := t.beginFrozen(at)
	defer c.end()
	if newer.exists() {
		return newer.call(c.word(), uintptr(p))
	}
	return older.call(c.key(), uintptr(p))
}

// Unlink implements store.OpaqueType.
func (t *DataType) Unlink(at store.KeyRef, p store.Pointer) {
	t.callWithKey(t.methods.unlink2, t.methods.unlink, at, p, 0)
}

func (t *DataType) tellsEffort() bool { return t.methods.effort.exists() || t.methods.effort2.exists() }

// FreeEffort implements store.OpaqueType.
func (t *DataType) FreeEffort(at store.KeyRef, p store.Pointer) uint64 {
	return uint64(t.callWithKey(t.methods.effort2, t.methods.effort, at, p, 1))
}

// Free implements store.OpaqueType.
func (t *DataType) Free(p store.Pointer) {
	if t.methods.free.exists() {
		defer t.beginFrozen(nowhere).end()
		t.methods.free.call(uintptr(p))
	}
}

// MemoryUsage implements store.OpaqueType.
func (t *DataType) MemoryUsage(at store.KeyRef, p store.Pointer, samples int) int {
	c := t.beginFrozen(at)
	defer c.end()
	switch m := &t.methods; {
	case m.usage2.exists():
		return int(m.usage2.call(c.word(), uintptr(p), uintptr(samples)))
	case m.usage.exists():
		return int(m.usage.call(uintptr(p)))
	}
	return 0
}

// Digest implements store.OpaqueType.
func (t *DataType) Digest(at store.KeyRef, p store.Pointer, d *store.Digest) {
	if !t.methods.digest.exists() {
		return
	}
	c := t.beginFrozen(at)
	defer c.end()
	t.methods.digest.call(c.word(), uintptr(p))
	d.XorDigest(&c.sequences)
}
