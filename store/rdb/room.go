package rdb

import "valkey/store"

// Room reports whether n more bytes may be allocated on the Go heap. A nil Room sets no limit. If it refuses, the
// operation fails with store.ErrNoMemory.
type Room func(n int) bool

func (room Room) claim(n int) error {
	if room != nil && !room(n) {
		return store.ErrNoMemory
	}
	return nil
}
