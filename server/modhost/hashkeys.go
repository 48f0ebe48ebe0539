//go:build cgo

package modhost

import (
	"math"
	"slices"
	"syscall"

	"valkey/internal/clock"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
)

// The flags of HashSet.
const (
	hashOnlyNew  = 1 << 0
	hashOnlyOld  = 1 << 1
	hashCFields  = 1 << 2
	hashCountAll = 1 << 4
)

// fieldsNowMs returns the time against which the expiry of hash fields is checked: the current time, or the distant
// past if the client sees expired data.
func fieldsNowMs() clock.Wall {
	if c := host.access.Innermost(); c != nil && c.SeesExpired() {
		return math.MinInt64
	}
	return host.engine.Wall()
}

// findField looks up an unexpired field in the hash en, which may not exist.
func findField(en store.Entry, name *String, room *block.Digits) (value []byte, exists bool) {
	if !en.Exists() {
		return nil, false
	}
	f, exists := hashes.Of(en.Value()).Find(name.bytes(), room)
	return f.Value, exists && !f.Past(fieldsNowMs().Ms())
}

// forCHashSet implements HashSet. pairs alternates fields and values, and a nil value deletes its field.
func forCHashSet(k *Key, flags int, pairs []*String) (count int, err error) {
	if flags&^(hashOnlyNew|hashOnlyOld|hashCFields|hashCountAll) != 0 {
		return 0, syscall.EINVAL
	}
	if _, err := k.toFill(store.Hash); err != nil {
		return 0, err
	}
	w, changed := k.write(), false
	for pair := range slices.Chunk(pairs, 2) {
		name, value := pair[0], pair[1]
		_, exists := findField(w.Entry(), name, new(block.Digits))
		switch {
		case exists && flags&hashOnlyNew != 0, !exists && (flags&hashOnlyOld != 0 || value == nil):
			continue
		case value == nil:
			hashes.Delete(w.Edit(hashes.Kind{}), name.bytes())
		default:
			hashes.Set(w.Edit(hashes.Kind{}), name.bytes(), value.bytes(), hashes.NoDeadline)
		}
		changed = true
		if exists || flags&hashCountAll != 0 {
			count++
		}
	}
	if changed {
		w.Noted(0)
	}
	if count == 0 {
		return 0, syscall.ENOENT
	}
	return count, nil
}

// forCHashGet implements HashGet for one field. With a nil name it only checks the key's type.
func forCHashGet(k *Key, name *String, exists *int32, value **String) error {
	en := k.entry()
	if en.Exists() && en.Type() != store.Hash {
		return errFailed
	}
	if name == nil {
		return nil
	}
	text, found := findField(en, name, new(block.Digits))
	setOptional(exists, cBool(found))
	setOptional(value, nil)
	if found && value != nil {
		*value = newString(k.ctx, text)
	}
	return nil
}
