//go:build cgo

package modhost

// #include "abi.h"
import "C"

import (
	"slices"
	"sync/atomic"
	"unsafe"

	"valkey/internal/double"
)

// String is a string of the API, in C's memory. strings.c has its functions.
type String C.vm_string

// newString returns a String with a copy of text. It is freed with ctx if that has automatic memory, and otherwise by
// release or by the module's FreeString. ctx may be nil.
func newString[S []byte | string](ctx *Context, text S) *String {
	s := (*String)(C.vm_CreateString((*C.vm_ctx)(ctx.pointer()), nil, C.size_t(len(text))))
	copy(s.bytes(), text)
	return s
}

// bytes returns the string's contents without a copy, valid while the string is.
func (s *String) bytes() []byte { return unsafe.Slice((*byte)(unsafe.Pointer(s.data)), s.len) }

func (s *String) String() string { return string(s.bytes()) }

func (s *String) references() *int32 { return (*int32)(unsafe.Pointer(&s.refs)) }

// retain adds a reference.
func (s *String) retain() *String {
	atomic.AddInt32(s.references(), 1)
	return s
}

// release drops a reference. Only dropping the last one needs a call into C.
func (s *String) release() {
	refs := s.references()
	if n := atomic.LoadInt32(refs); n == 1 || !atomic.CompareAndSwapInt32(refs, n, n-1) {
		C.vm_string_release(unsafe.Pointer(s))
	}
}

// free implements FreeString. If ctx manages s as automatic memory (AutoMemory), it stops doing so.
func (s *String) free(ctx *Context) {
	C.vm_auto_remove((*C.vm_ctx)(ctx.pointer()), unsafe.Pointer(s))
	s.release()
}

// appendBytes appends the bytes of each string to an argument list.
func appendBytes(argv [][]byte, list []*String) [][]byte {
	argv = slices.Grow(argv, len(list))
	for _, s := range list {
		argv = append(argv, s.bytes())
	}
	return argv
}

// stringCache keeps short strings for reuse, so that passing a command's arguments takes no call into C. The engine
// lock guards it.
type stringCache struct{ free []*String }

// get is newString for a string that the caller returns with put.
func (c *stringCache) get(text []byte) *String {
	if len(text) > cachedStringBytes {
		return newString(nil, text)
	}
	var s *String
	if last := len(c.free) - 1; last >= 0 {
		s, c.free = c.free[last], c.free[:last]
	} else {
		s = (*String)(C.vm_string_new(cachedStringBytes))
	}
	room := unsafe.Slice((*byte)(unsafe.Pointer(s.data)), cachedStringBytes+1)
	room[copy(room, text)] = 0
	s.len = C.size_t(len(text))
	return s
}

// put drops the reference that get has returned. A string that the module has retained or grown is not reused.
func (c *stringCache) put(s *String) {
	if atomic.LoadInt32(s.references()) == 1 && s.cap == cachedStringBytes && len(c.free) < cachedStringsMax {
		c.free = append(c.free, s)
		return
	}
	s.release()
}

// stringList is an array of strings in C's memory, as callbacks take their arguments.
type stringList struct{ all []*String }

// fill sets the list, which must be empty, to copies of arguments.
func (l *stringList) fill(cache *stringCache, argv [][]byte) {
	if len(argv) > cap(l.all) {
		cFree(unsafe.SliceData(l.all))
		l.all = cMake[*String](max(len(argv), argumentsKept))
	}
	l.all = l.all[:len(argv)]
	for i, arg := range argv {
		l.all[i] = cache.get(arg)
	}
}

// empty releases the strings.
func (l *stringList) empty(cache *stringCache) {
	for _, s := range l.all {
		cache.put(s)
	}
	l.all = l.all[:0]
	if cap(l.all) > argumentsKept {
		cFree(unsafe.SliceData(l.all))
		l.all = nil
	}
}

// free releases the list's strings and its C array, for a list that will not be reused.
func (l *stringList) free(cache *stringCache) {
	l.empty(cache)
	cFree(unsafe.SliceData(l.all))
	l.all = nil
}

// forCFormatDouble formats x into to as it appears in replies, and returns the length.
func forCFormatDouble(x float64, to []byte) uint64 { return uint64(len(double.Append(to[:0], x))) }

// lastingNames are names of commands and events in C's memory, which a module may keep and does not free.
type lastingNames map[string]*byte

func (all lastingNames) of(name string) *byte {
	if all[name] == nil {
		all[name] = cString(name)
	}
	return all[name]
}
