//go:build cgo

package modhost

import (
	"bytes"
	"unsafe"

	"valkey/store"
)

// view is the memory that StringDMA has given a module, valid until the key is closed. A long string is pinned, and the
// module gets the value itself. A short one may move with any write, so the module gets a copy, which is kept in sync
// with the value.
//
// Valkey returns the same pointer for reading and for writing, and modules count on that. So any view may be written
// to.
type view struct {
	pinned *store.Pinned
	copied *String
	// synced is the content that the module's copy had when it last equalled the stored value, so that the module's
	// changes can be detected. It is nil exactly when copied is nil.
	synced *String
}

func apiStringDMA(k *Key, length *uint64, mode int) unsafe.Pointer {
	en := k.entry()
	if k == nil || en.Exists() && en.Type() != store.String {
		return nil
	}
	var value []byte
	var scratch [20]byte
	if en.Exists() {
		value = en.Bytes(&scratch)
	}
	*length = uint64(len(value))
	if k.view.copied != nil && len(k.view.copied.bytes()) == len(value) {
		return unsafe.Pointer(k.view.copied.data)
	}
	k.dropView()
	if len(value) >= store.PinMin && k.pin((k.mode|mode)&keyWrite != 0) {
		return unsafe.Pointer(unsafe.SliceData(k.view.pinned.Bytes()))
	}
	k.view = view{copied: newString(nil, value), synced: newString(nil, value)}
	host.viewers[k.hash] = k
	return unsafe.Pointer(k.view.copied.data)
}

// pin gives a StringDMA caller the stored value itself instead of a copy. It returns false if the running callback may
// only read, or if writes is set and the server would refuse a write now.
func (k *Key) pin(writes bool) bool {
	if host.frozen() || writes && host.access.ChangeRefusal(false) != nil {
		return false
	}
	if writes { // Begin a write first, so that snapshots and unsent replies keep the old value.
		w := k.writeHandle()
		n := w.Entry().Len()
		w.Bytes(n, 0, n)
		w.Noted(0)
	}
	k.view.pinned = host.engine.Store.DB(k.db).PinForLibrary(k.stored())
	return true
}

func (k *Key) stored() store.Entry { return host.engine.Store.DB(k.db).Find(k.name.bytes(), k.hash) }

// syncView stores the bytes that the module has changed in its copy, and then updates the copy from the stored value.
func (k *Key) syncView() {
	if k.view.copied == nil {
		return
	}
	copied, synced := k.view.copied.bytes(), k.view.synced.bytes()
	if en := k.stored(); !en.Exists() || en.Type() != store.String || en.Len() != len(copied) {
		return
	}
	if !bytes.Equal(copied, synced) {
		if !host.changes.mayWrite(k.module) {
			return
		}
		w := k.writeHandle()
		value := w.Bytes(len(copied), 0, len(copied))
		for i, b := range copied {
			if b != synced[i] {
				value[i] = b
			}
		}
		w.Noted(0)
	}
	var scratch [20]byte
	copy(copied, k.stored().Bytes(&scratch))
	copy(synced, copied)
}

// syncViews reconciles the key's value with the memory that StringDMA has given the module, which may have opened the
// key twice. It precedes each use of the key.
func (k *Key) syncViews() {
	if other := host.viewers[k.hash]; other != nil && other != k {
		other.syncView()
	}
	k.syncView()
}

// syncViewsOf reconciles the values of the keys in argv with the memory that StringDMA has given a module. It runs
// before and after a command that a module calls. Any argument may be a key.
func syncViewsOf(argv [][]byte) {
	if len(host.viewers) == 0 {
		return
	}
	for _, arg := range argv {
		if k := host.viewers[host.engine.Store.Hash(arg)]; k != nil {
			k.syncView()
		}
	}
}

func (k *Key) closeView() {
	k.syncView()
	k.dropView()
}

func (k *Key) dropView() {
	if k.view.pinned != nil {
		host.engine.Store.Unpin(k.view.pinned)
	}
	if k.view.copied != nil {
		k.view.copied.release()
		k.view.synced.release()
	}
	if host.viewers[k.hash] == k {
		delete(host.viewers, k.hash)
	}
	k.view = view{}
}
