package clustering

import (
	"bytes"
	"fmt"
	"strconv"
	"sync"

	"valkey/internal/slot"
	"valkey/server/engine"
)

// A cursor of CLUSTERSCAN is fingerprint-{tag}-position. The tag routes it to the owner of a slot. The position is a
// cursor of SCAN, which means something only under the hash seed that the fingerprint stands for.

// fingerprint is six characters that are the same for stores which scan in the same order.
func fingerprint(c *engine.Call) string {
	hash := c.Store.Hash(nil)
	var text [6]byte
	for i := range text {
		text[i] = '0' + byte(hash>>(6*i)&63)
	}
	return string(text[:])
}

// startOf is the cursor that begins a slot on any node.
func startOf(n int) string { return cursorAt("0", n, 0) }

func cursorAt(fingerprint string, n int, position uint64) string {
	return fmt.Sprintf("%s-{%s}-%d", fingerprint, tags()[n], position)
}

// parseCursor reads a cursor. One that another node has given out begins its slot again.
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

// tags has for each slot the first of the shortest alphanumeric names that lie in it. Three characters reach all slots.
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
