package clustering

import (
	"bytes"
	"fmt"
	"strconv"
	"sync"

	"valkey/internal/slot"
	"valkey/server/engine"
)

// A CLUSTERSCAN cursor has the form fingerprint-{tag}-position. The hash tag routes the command to the owner of a slot.
// The position is a SCAN cursor, which is meaningful only under the hash seed that the fingerprint identifies.

// fingerprint returns six characters derived from the store's hash seed. Stores that scan in the same order have the
// same fingerprint.
func fingerprint(c *engine.Call) string {
	hash := c.Store.Hash(nil)
	var text [6]byte
	for i := range text {
		text[i] = '0' + byte(hash>>(6*i)&63)
	}
	return string(text[:])
}

// startOf returns the cursor for the start of slot n, which is valid on any node.
func startOf(n int) string { return cursorAt("0", n, 0) }

func cursorAt(fingerprint string, n int, position uint64) string {
	return fmt.Sprintf("%s-{%s}-%d", fingerprint, tags()[n], position)
}

// parseCursor returns the slot n and the position of the cursor in argument 1. A cursor with another node's fingerprint
// restarts its slot from position 0.
func parseCursor(c *engine.Call) (n int, position uint64, err error) {
	parts := bytes.SplitN(c.Argv[1], []byte("-"), 3)
	if len(parts) != 3 {
		return 0, 0, errCursor
	}
	if position, err = strconv.ParseUint(string(parts[2]), 10, 64); err != nil {
		return 0, 0, errCursor
	}
	if string(parts[0]) != fingerprint(c) {
		position = 0
	}
	return slot.Of(parts[1]), position, nil
}

// tags returns, for each slot, the first of the shortest alphanumeric hash tags that map to it. Three characters are
// enough for all slots.
var tags = sync.OnceValue(func() *[slot.Count]string {
	const letters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	table := new([slot.Count]string)
	var room [3]byte
	for size, names := 1, len(letters); size <= len(room); size, names = size+1, names*len(letters) {
		name := room[:size]
		for number := range names {
			for i, rest := size-1, number; i >= 0; i, rest = i-1, rest/len(letters) {
				name[i] = letters[rest%len(letters)]
			}
			if tag := &table[slot.Of(name)]; *tag == "" {
				*tag = string(name)
			}
		}
	}
	return table
})
