//go:build cgo

package modhost

import (
	"valkey/store"
)

func apiStringSet(k *Key, value *String) error {
	if !k.writable() {
		return errFailed
	}
	k.closeView()
	w := k.write()
	w.SetString(value.bytes(), store.NoExpire)
	w.Noted(0)
	return nil
}

func apiStringTruncate(k *Key, length uint64) error {
	en := k.entry()
	if !k.writable() || en.Exists() && en.Type() != store.String || length > truncateBytesMax {
		return errFailed
	}
	if en.Exists() || length > 0 {
		k.closeView()
		w := k.write()
		w.Bytes(int(length), 0, 0)
		w.Noted(0)
	}
	return nil
}
