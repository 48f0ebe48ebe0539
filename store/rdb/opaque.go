package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"valkey/store"
)

// This file handles the values and auxiliary data of loaded module libraries. A library runs only under the engine
// lock, but a file is read outside it, so the reader collects a value's parts uninterpreted, and the library gets them
// when the value is stored.

// AuxOpaqueTypes names the auxiliary field at the start of a file that lists, separated by spaces, the module types of
// the libraries that the writer had loaded. Valkey skips it.
const AuxOpaqueTypes = "module-types"

// commandsID is a pseudo module id, which no library has. Its parts are the commands that recreate a value, each a
// count and that many strings. It occurs only in the snapshot from which an AOF is rewritten.
const commandsID store.ModuleID = 0

func anyOpaque(store.ModuleID) bool { return true }

// OpaqueOf returns a function for ReadOptions.Opaque that accepts the types that loaded modules have registered in s so
// far.
func OpaqueOf(s *store.Store) func(store.ModuleID) bool {
	var ids []store.ModuleID
	for t := range s.OpaqueTypes {
		ids = append(ids, t.ID())
	}
	return func(id store.ModuleID) bool { return slices.ContainsFunc(ids, id.SameType) }
}

// OpaqueTypes records the field AuxOpaqueTypes, if loaded modules have registered any types in s.
func (d *Draft) OpaqueTypes(s *store.Store) {
	var names []string
	for t := range s.OpaqueTypes {
		names = append(names, t.ID().Name())
	}
	if len(names) > 0 {
		d.Aux(AuxOpaqueTypes, strings.Join(names, " "))
	}
}

// OpaqueAux records the libraries' auxiliary data for the section of the file given by when (before or after the keys).
func (d *Draft) OpaqueAux(s *store.Store, when store.AuxSection) {
	w := store.ModuleWriter{To: (*partWriter)(d)}
	for t := range s.OpaqueTypes {
		start := len(d.buf)
		d.op(opModuleAux)
		w.To.Number(uint64(t.ID()))
		w.Unsigned(uint64(when))
		if t.SaveAux(w, when) {
			d.len(store.ModuleEnd)
		} else {
			d.buf = d.buf[:start]
		}
		d.opaque += len(d.buf) - start
	}
}

// OpaqueLen returns how many of the draft's bytes were written by loaded modules.
func (d *Draft) OpaqueLen() int { return d.opaque }

// Err returns the error of a loaded module that failed to save one of the draft's values, or nil.
func (d *Draft) Err() error { return d.err }

func (d *Draft) opaqueValue(e store.Entry) {
	v := e.Opaque()
	w := store.ModuleWriter{To: (*partWriter)(d)}
	start := len(d.buf)
	at := store.KeyRef{DB: d.db, Key: e.Key()}
	if !d.selected {
		at = e.KeyRef()
	}
	var commands [][][]byte
	if d.Rewrites {
		commands = v.Type.Rewrite(at, v.Pointer)
	}
	if len(commands) > 0 {
		writeCommands(w, commands)
	} else {
		w.To.Number(uint64(v.Type.ID()))
		if err := v.Type.Save(w, at, v.Pointer); err != nil {
			d.err = fmt.Errorf("a value of the module type %q: %w", v.Type.ID().Name(), err)
		}
	}
	d.len(store.ModuleEnd)
	d.opaque += len(d.buf) - start
}

// OpaqueParts is a store.PartWriter for a loaded module's value that spans several Draft buffers. These must be encoded
// and written (Sealer.Seal) one directly after the other. It needs no lock.
type OpaqueParts struct {
	*partWriter
	bytes int
	next  func(full *Draft) *Draft
}

// OpenOpaque records the key of a loaded module's value, and returns the writer for the value. Whenever a draft has
// reached the given size in bytes, next is called to exchange it for an empty one.
func (d *Draft) OpenOpaque(e store.Entry, aging Aging, bytes int, next func(full *Draft) *Draft) *OpaqueParts {
	d.key(e, aging)
	p := &OpaqueParts{partWriter: (*partWriter)(d), bytes: bytes, next: next}
	p.Number(uint64(e.Opaque().Type.ID()))
	return p
}

// Count records n, the tag that begins each field of a module's value. If the current output buffer (Draft) is full, it
// first switches to a new one.
func (p *OpaqueParts) Count(n int) {
	if len(p.buf) >= p.bytes {
		p.partWriter = (*partWriter)(p.next(p.draft()))
	}
	p.partWriter.Count(n)
}

// Close records the end of the value, and returns the last draft.
func (p *OpaqueParts) Close() *Draft {
	p.partWriter.Count(store.ModuleEnd)
	return p.draft()
}

func (p *OpaqueParts) draft() *Draft {
	p.opaque = len(p.buf)
	return (*Draft)(p.partWriter)
}

func writeCommands(w store.ModuleWriter, commands [][][]byte) {
	w.To.Number(uint64(commandsID))
	for _, argv := range commands {
		w.Unsigned(uint64(len(argv)))
		for _, arg := range argv {
			w.String(arg)
		}
	}
}

// opaqueValue reads the fields of a loaded module's value, up to their end mark. The Value holds them in RDB encoding,
// but uncompressed.
func (in *input) opaqueValue(kinds *store.Kinds, id store.ModuleID) (Value, error) {
	v, parts := Value{kind: kinds.Of(store.Opaque), num: int64(id), offset: in.offset()}, in.parts[:0]
	for tag := uint64(store.ModuleString); tag != store.ModuleEnd; {
		var err error
		if tag, err = in.count(); err == nil {
			parts, err = in.appendPart(appendLength(parts, tag), tag)
		}
		if err != nil {
			return Value{}, err
		}
	}
	v.text = parts
	if cap(parts) <= blockBytes {
		v.text, in.parts = bytes.Clone(parts), parts
	}
	return v, nil
}

// appendPart reads the content of a part whose tag has been read, and appends it to parts.
func (in *input) appendPart(parts []byte, tag uint64) (_ []byte, err error) {
	var b []byte
	switch tag {
	case store.ModuleEnd:
	case store.ModuleSigned, store.ModuleUnsigned:
		n, err := in.count()
		return appendLength(parts, n), err
	case store.ModuleFloat:
		b, err = in.take(4)
	case store.ModuleDouble:
		b, err = in.take(8)
	case store.ModuleString:
		b, err = in.text()
		parts = appendLength(parts, uint64(len(b)))
	default:
		err = in.corrupt("a part of kind %d in a module's value", tag)
	}
	if size := len(parts) + len(b); err == nil && size > cap(parts) {
		err = in.room.claim(size + size/4)
	}
	if err != nil {
		return nil, err
	}
	return append(parts, b...), nil
}

// Opaque returns the module id (type and encoding version) of a loaded module's value, and false for any other value.
func (v *Value) Opaque() (store.ModuleID, bool) {
	return store.ModuleID(v.num), v.kind != nil && v.kind.Type() == store.Opaque
}

// Loadable returns an *UnsupportedError if v belongs to a library that s has not loaded, and otherwise nil.
func (v *Value) Loadable(s *store.Store) error {
	if id, ok := v.Opaque(); ok && s.OpaqueType(id) == nil {
		return notLoaded("a value", id)
	}
	return nil
}

// notLoaded returns the error for a value or data (as named by what) of a module type that this server has not loaded.
func notLoaded(what string, id store.ModuleID) *UnsupportedError {
	refusal := &UnsupportedError{Feature: fmt.Sprintf("%s of the module type %q", what, id.Name()), Passed: true}
	for t := range store.Types {
		if t.String() == id.Name() {
			refusal.Module = t.Module()
		}
	}
	refusal.Type = id.Name()
	refusal.Library = refusal.Module == ""
	return refusal
}

// LoadOpaque makes the library deserialize its value, which is destined for the key at. The caller must store or free
// it.
func (v *Value) LoadOpaque(s *store.Store, at store.KeyRef) (store.OpaqueValue, error) {
	if err := v.Loadable(s); err != nil {
		return store.OpaqueValue{}, err
	}
	id, _ := v.Opaque()
	t, r := s.OpaqueType(id), PartsReader(v.text)
	p, err := t.Load(r, at, id.Version())
	if err == nil {
		if err = endOfParts(r); err != nil {
			t.Free(p)
		}
	}
	if err != nil {
		return store.OpaqueValue{}, v.refusedBy(id, "value", err)
	}
	return store.OpaqueValue{Type: t, Pointer: p}, nil
}

// LoadAux passes the Value of an ItemOpaqueAux to its library. beside says that the load goes into a second set of
// databases while the live one still exists.
func (v *Value) LoadAux(s *store.Store, beside bool) error {
	id, _ := v.Opaque()
	t, r := s.OpaqueType(id), PartsReader(v.text)
	switch {
	case t == nil:
		return notLoaded("data", id)
	case beside && !t.LoadsBeside():
		return fmt.Errorf("the module of the type %q cannot load its data beside the present one", id.Name())
	}
	when := store.AuxSection(r.Unsigned())
	err := r.Err
	if err == nil {
		err = t.LoadAux(r, when, id.Version())
	}
	if err == nil {
		err = endOfParts(r)
	}
	if err != nil {
		return v.refusedBy(id, "data", err)
	}
	return nil
}

func endOfParts(r *store.ModuleReader) error {
	if r.Err != nil {
		return r.Err
	}
	return (*input)(r.From.(*partReader)).moduleEnd()
}

func (v *Value) refusedBy(id store.ModuleID, what string, err error) error {
	why := err.Error()
	if corrupt, ok := errors.AsType[*CorruptError](err); ok {
		why = corrupt.Reason // The inner error's offset is relative to the module's value, not to the file.
	}
	return &CorruptError{Offset: v.offset, Reason: fmt.Sprintf("the module of the type %q cannot load its %s in "+
		"encoding version %d: %s", id.Name(), what, id.Version(), why)}
}

// OpaqueCommands emits the commands with which a loaded module recreates its value v, if the snapshot was made with the
// option Rewrites and contains them. Otherwise it emits nothing, and returns a payload for RESTORE.
func (v *Value) OpaqueCommands(emit func(argv ...[]byte)) (payload []byte) {
	id, _ := v.Opaque()
	if id != commandsID {
		return appendFooter(append(appendLength([]byte{byte(TypeModule2)}, uint64(id)), v.text...), 0, V80)
	}
	r := PartsReader(v.text)
	for n := r.Unsigned(); r.Err == nil; n = r.Unsigned() { // Unsigned fails at the end mark, which ends the loop.
		argv := make([][]byte, n)
		for i := range argv {
			argv[i] = r.String()
		}
		emit(argv...)
	}
	return nil
}

// PartsReader returns a reader for the serialized fields of a module's value that are in memory.
func PartsReader(parts []byte) *store.ModuleReader {
	return &store.ModuleReader{From: &partReader{buf: parts, end: len(parts), version: V80}}
}

// PartsOf returns the serialized fields of a module's value that write produces, without a module id or an end mark.
func PartsOf(compress bool, write func(store.ModuleWriter)) []byte {
	d, s := Draft{copies: true}, Sealer{encoder: encoder{compress: compress}}
	write(store.ModuleWriter{To: (*partWriter)(&d)})
	s.draft(&d, math.MaxInt)
	return s.out
}

func (in *input) takesOpaque(id store.ModuleID) bool { return in.opaque != nil && in.opaque(id) }
