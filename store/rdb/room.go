package rdb

import "valkey/store"

// Room reports whether n more bytes may be allocated on the heap. A nil Room has no limit. Work that it refuses ends
// with store.ErrNoMemory.
type Room func(n int) bool

func (room Room) claim(n int) error {
	if room != nil && !room(n) {
		return store.ErrNoMemory
	}
	return nil
}
