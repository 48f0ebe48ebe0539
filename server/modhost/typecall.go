//go:build cgo

package modhost

// #include "abi.h"
import "C"

import (
	"bytes"
	"cmp"
	"strconv"
	"unsafe"

	"valkey/frontend/session"
	"valkey/store"
	"valkey/store/rdb"
)

// IO is the first argument of a data type's callbacks, in C's memory. It serves as three of the API's types: IO, Digest
// and KeyOptCtx.
type IO C.vm_io

// typeCall is one run of a type's callback.
type typeCall struct {
	self handle
	io   *IO
	typeCallState
}

// typeCallState is the part of a typeCall that is reset when the typeCall is reused.
type typeCallState struct {
	t *DataType
	// ctx is nil until the callback needs a context.
	ctx *Context
	// outer is the value of typeCalls.frozen when this callback began, which end restores.
	outer *typeCall

	w     store.ModuleWriter
	wrote bool
	r     *store.ModuleReader
	// commands collects what the callback has passed to EmitAOF.
	commands [][][]byte
	// refusedCall is true once the callback has tried to call a command.
	refusedCall bool

	// sequence is the digest of the elements added since the last DigestEndSequence, and sequences is the XOR of the
	// digests of the sequences already ended.
	sequence, sequences store.Digest
}

// typeCalls is the host's state for running the callbacks of data types.
type typeCalls struct {
	free []*typeCall
	// frozen is the running callback if it has interrupted a change or a walk of the store. The module may then read
	// keys, but neither write them nor call commands.
	frozen *typeCall
}

// nowhere is the KeyRef for a callback that concerns no key.
var nowhere = store.KeyRef{DB: -1}

func newTypeCall() *typeCall {
	c := &typeCall{io: cNew[IO]()}
	c.self = newHandle(c)
	return c
}

func (t *DataType) begin(at store.KeyRef) (c *typeCall) {
	host.saver.AwaitSaves()
	calls := &host.types
	if last := len(calls.free) - 1; last >= 0 {
		c, calls.free = calls.free[last], calls.free[:last]
	} else {
		c = newTypeCall()
	}
	c.t, c.outer = t, calls.frozen
	*c.io = IO{handle: C.uintptr_t(c.self.word()), db: C.int(at.DB), to_db: -1}
	if at.Key != nil || at.DB >= 0 {
		c.io.key = (*C.vm_string)(host.strings.get(at.Key))
	}
	return c
}

// beginFrozen begins a callback that may not change the data.
func (t *DataType) beginFrozen(at store.KeyRef) *typeCall {
	c := t.begin(at)
	host.types.frozen = c
	return c
}

// beginLoad begins a module's load callback. The callback may change the data set, since the value that it loads is not
// stored until it returns.
func (t *DataType) beginLoad(at store.KeyRef) *typeCall {
	c := t.begin(at)
	c.ctx = host.enter(t.module, nil)
	return c
}

func (c *typeCall) end() {
	for _, s := range [...]*C.vm_string{c.io.key, c.io.to_key} {
		if s != nil {
			host.strings.put((*String)(s))
		}
	}
	if c.ctx != nil && c.ctx.opened {
		c.ctx.leave()
	} else if c.ctx != nil {
		c.ctx.free()
	}
	host.types.frozen, c.typeCallState = c.outer, typeCallState{}
	host.types.free = append(host.types.free, c)
}

// beginDetached begins a callback that uses no host state, and so may run on any thread. It has no key until locate is
// called.
func (t *DataType) beginDetached() *typeCall {
	c := newTypeCall()
	c.t = t
	*c.io = IO{handle: C.uintptr_t(c.self.word()), db: -1, to_db: -1}
	return c
}

// locate sets the database and key of a callback that was begun with [DataType.beginDetached].
func (c *typeCall) locate(db int, key *String) {
	c.io.db = C.int(db)
	c.io.key = (*C.vm_string)(key)
}

func (c *typeCall) endDetached() {
	if c.ctx != nil {
		c.ctx.free()
	}
	c.self.release()
	cFree(c.io)
}

// refusesCall reports whether the running callback forbids commands, and notes the attempt.
func (calls *typeCalls) refusesCall() bool {
	if calls.frozen != nil {
		calls.frozen.refusedCall = true
	}
	return calls.frozen != nil
}

// word returns the address of the callback's IO struct, and key that of the key's name, as arguments for callback.call.
func (c *typeCall) word() uintptr { return address(c.io) }
func (c *typeCall) key() uintptr  { return address(c.io.key) }

// target records the destination of a copy, and returns its key as an argument for callback.call.
func (c *typeCall) target(to store.KeyRef) uintptr {
	c.io.to_key, c.io.to_db = (*C.vm_string)(host.strings.get(to.Key)), C.int(to.DB)
	return address(c.io.to_key)
}

func (io *IO) call() *typeCall { return objectAt[typeCall](uintptr(io.handle)) }

// load runs the load callback f on r. If the module does not handle I/O errors, a failed read jumps out of the
// callback, and ok is false.
func (c *typeCall) load(f callback, r *store.ModuleReader, version int, when store.AuxSection) (_ uintptr, ok bool) {
	c.r = r
	escapes := C.int(cBool(!c.t.module.has(optionHandlesIOErrors)))
	result := C.vm_io_load((*C.vm_io)(c.io), f.address, C.int(version), C.int(when), escapes)
	return uintptr(result), escapes == 0 || c.io.failed == 0
}

// refusal returns why a load has failed.
func (c *typeCall) refusal() error { return cmp.Or(c.r.Err, errLoadRefused) }

func apiGetContextFromIO(io *IO) *Context {
	c := io.call()
	if c.ctx == nil {
		c.ctx = newContext()
		c.ctx.module, c.ctx.client = c.t.module, &c.ctx.own
	}
	return c.ctx
}

func (io *IO) writer() store.ModuleWriter {
	c := io.call()
	c.wrote = true
	return c.w
}

func apiSaveUnsigned(io *IO, n uint64)     { io.writer().Unsigned(n) }
func apiSaveSigned(io *IO, n int64)        { io.writer().Unsigned(uint64(n)) }
func apiSaveFloat(io *IO, x float32)       { io.writer().Float(x) }
func apiSaveDouble(io *IO, x float64)      { io.writer().Double(x) }
func apiSaveString(io *IO, s *String)      { io.writer().String(s.bytes()) }
func apiSaveStringBuffer(io *IO, p []byte) { io.writer().String(p) }

// readPart reads one item with read, and sets io.failed for the C wrapper if that fails.
func readPart[T any](io *IO, read func(*store.ModuleReader) T) T {
	r := io.call().r
	part := read(r)
	io.failed = C.int(cBool(r.Err != nil))
	return part
}

func forCLoadUnsigned(io *IO) uint64 { return readPart(io, (*store.ModuleReader).Unsigned) }
func forCLoadFloat(io *IO) float32   { return readPart(io, (*store.ModuleReader).Float) }
func forCLoadDouble(io *IO) float64  { return readPart(io, (*store.ModuleReader).Double) }

func forCLoadString(io *IO) *String {
	text := readPart(io, (*store.ModuleReader).String)
	if io.failed != 0 {
		return nil
	}
	return newString(nil, text)
}

func forCLoadStringBuffer(io *IO, length *uint64) *byte {
	text := readPart(io, (*store.ModuleReader).String)
	if io.failed != 0 {
		return nil
	}
	setOptional(length, uint64(len(text)))
	to := (*byte)(C.vm_Alloc(C.size_t(len(text) + 1)))
	room := unsafe.Slice(to, len(text)+1)
	room[copy(room, text)] = 0 // Valkey adds no NUL here, but it costs little and strtold needs it.
	return to
}

func apiSaveDataTypeToString(ctx *Context, value uintptr, t *DataType) *String {
	if !t.methods.save.exists() {
		return nil
	}
	c := t.beginDetached()
	defer c.endDetached()
	return newString(ctx, rdb.PartsOf(true, func(w store.ModuleWriter) {
		c.w = w
		t.methods.save.callUnlocked(c.word(), value)
	}))
}

func apiLoadDataTypeFromString(s *String, t *DataType) uintptr {
	return apiLoadDataTypeFromStringEncver(s, t, 0)
}

func apiLoadDataTypeFromStringEncver(s *String, t *DataType, version int) uintptr {
	if !t.methods.load.exists() {
		return 0
	}
	c := t.beginDetached()
	defer c.endDetached()
	value, _ := c.load(t.methods.load, rdb.PartsReader(s.bytes()), version, 0)
	return value
}

// forCEmitAOF implements EmitAOF. args is empty if the format string was invalid.
func forCEmitAOF(io *IO, name string, args []*String) {
	c, argv := io.call(), make([][]byte, len(args))
	for i, arg := range args {
		argv[i] = bytes.Clone(arg.bytes())
	}
	if len(argv) > 0 && (c.t.module.has(optionSkipsValidation) || isCommand(argv[:1])) {
		c.commands = append(c.commands, argv)
		return
	}
	io.failed = 1
	c.t.module.log(session.LogWarning,
		"A module rewrites a value with an unknown command or a bad format, so the AOF gets a RESTORE command instead",
		session.LogText("command", name))
}

func isCommand(argv [][]byte) bool {
	cmd, _ := host.engine.Cmds.Find(argv)
	return cmd != nil
}

func apiDigestAddStringBuffer(io *IO, p []byte) { io.call().sequence.Mix(p) }
func apiDigestAddLongLong(io *IO, n int64)      { io.call().sequence.Mix(strconv.AppendInt(nil, n, 10)) }

func apiDigestEndSequence(io *IO) {
	c := io.call()
	c.sequences.XorDigest(&c.sequence)
	c.sequence = store.Digest{}
}
