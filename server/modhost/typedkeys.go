//go:build cgo

package modhost

import (
	"syscall"

	"valkey/store"
	"valkey/store/packed"
)

// The checks that the functions for hashes, lists, sorted sets and streams share, with the errno of each.

// toRead returns the key's value, which must exist and have the type t.
func (k *Key) toRead(t store.Type) (store.Entry, error) {
	switch en := k.entry(); {
	case k == nil:
		return en, syscall.EINVAL
	case !en.Exists() || en.Type() != t:
		return en, syscall.ENOTSUP
	default:
		return en, nil
	}
}

// toChange is like [Key.toRead], but also requires the key to be open for writing.
func (k *Key) toChange(t store.Type) (store.Entry, error) {
	en, err := k.toRead(t)
	if err == nil && !k.writable() {
		err = syscall.EBADF
	}
	return en, err
}

// toFill is like [Key.toChange], but also accepts a key that has no value yet.
func (k *Key) toFill(t store.Type) (store.Entry, error) {
	switch en := k.entry(); {
	case k == nil || en.Exists():
		return k.toChange(t)
	case !k.writable():
		return en, syscall.EBADF
	default:
		return en, nil
	}
}

// newElement is newString of an element, which may be stored as a number.
func newElement(ctx *Context, e packed.Element) *String {
	var room [packed.IntTextMax]byte
	return newString(ctx, e.Bytes(&room))
}
