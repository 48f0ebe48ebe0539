//go:build cgo

package modhost

/*
#cgo CFLAGS: -O2 -Wall -fvisibility=hidden
// Some modules count on the server for libm, so it is linked although nothing here needs it.
#cgo LDFLAGS: -ldl -Wl,--no-as-needed -lm -Wl,--as-needed -rdynamic
#include "abi.h"
*/
import "C"

import (
	"errors"
	"runtime/cgo"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// This file has the helpers for passing values between Go and C that all API functions share. The generated glue builds
// on it.

// The two results of most functions of the API.
const (
	statusOK = iota
	statusError
)

// errFailed is the failure of a function that documents no errno.
var errFailed = errors.New("the function has failed")

// status converts an error to the API's OK or ERR. If the error is a syscall.Errno, it also sets errno.
func status(err error) int32 {
	if err == nil {
		return statusOK
	}
	setErrno(err)
	return statusError
}

// orErrno returns result, and sets errno from err. It is for functions that report a failure only in errno.
func orErrno[T any](result T, err error) T {
	if err != nil {
		setErrno(err)
	}
	return result
}

// setErrno sets C's errno if err is a syscall.Errno. The module sees it, because a call from C stays on its thread.
func setErrno(err error) {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		C.vm_set_errno(C.int(errno))
	}
}

func cBool(b bool) int32 {
	if b {
		return 1
	}
	return 0
}

// setOptional stores value in an output parameter of the module, unless that is NULL.
func setOptional[T any](to *T, value T) {
	if to != nil {
		*to = value
	}
}

// callback is a function of a module, or the zero callback for NULL.
type callback struct{ address unsafe.Pointer }

func (f callback) exists() bool { return f.address != nil }

// call calls the function with up to six integers, handles or addresses in C's memory. The caller narrows the result to
// the function's type.
func (f callback) call(args ...uintptr) uintptr {
	host.saver.AwaitSaves()
	return f.callUnlocked(args...)
}

// callUnlocked is call for a caller that may lack the engine lock.
func (f callback) callUnlocked(args ...uintptr) uintptr {
	var a [6]C.uintptr_t
	for i, arg := range args {
		a[i] = C.uintptr_t(arg)
	}
	return uintptr(C.vm_invoke(f.address, a[0], a[1], a[2], a[3], a[4], a[5]))
}

// succeeds is call for a function that returns a status.
func (f callback) succeeds(args ...uintptr) bool { return int32(f.call(args...)) == statusOK }

// address converts p to an argument of callback.call. p must point to C's memory.
func address[T any](p *T) uintptr { return uintptr(unsafe.Pointer(p)) }

// cPointer is the inverse of address, for the result of a callback.
func cPointer[T any](word uintptr) *T { return *(**T)(unsafe.Pointer(&word)) }

// cNew allocates a zero T in C's memory, to be freed with cFree. T must hold no Go pointer.
func cNew[T any]() *T { return &cMake[T](1)[0] }

// cMake is cNew for a slice, which is freed by passing its unsafe.SliceData to cFree.
func cMake[T any](n int) []T {
	var one T
	return unsafe.Slice((*T)(C.vm_Calloc(C.size_t(n), C.size_t(unsafe.Sizeof(one)))), n)
}

func cFree[T any](p *T) { C.vm_Free(unsafe.Pointer(p)) }

// cString copies s to C's memory as a NUL-terminated string, to be freed with cFree.
func cString(s string) *byte {
	b := cMake[byte](len(s) + 1)
	copy(b, s)
	return &b[0]
}

// goString copies a C string. NULL becomes "".
func goString(p unsafe.Pointer) string { return C.GoString((*C.char)(p)) }

// usedBytes returns how many bytes are currently allocated for modules.
func usedBytes() uint64 { return atomic.LoadUint64((*uint64)(unsafe.Pointer(&C.vm_used_bytes))) }

// handle identifies a Go object to C code. The object's struct embeds it, and the object lives until release.
type handle struct{ id cgo.Handle }

// newHandle returns a handle by which C code can refer to object. It does not need the engine lock.
func newHandle[T any](object *T) handle { return handle{cgo.NewHandle(object)} }

// word returns the handle as an argument for callback.call.
func (h handle) word() uintptr { return uintptr(h.id) }

func (h handle) release() { h.id.Delete() }

// objectAt returns the object of a handle, and nil for NULL.
func objectAt[T any](word uintptr) *T {
	if word == 0 {
		return nil
	}
	return cgo.Handle(word).Value().(*T)
}

// handleOf is the inverse of objectAt.
func handleOf[T any, P interface {
	*T
	word() uintptr
}](object P) uintptr {
	if object == nil {
		return 0
	}
	return object.word()
}
