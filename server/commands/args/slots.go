package args

import (
	"bytes"

	"valkey/internal/integer"
	"valkey/internal/slot"
)

// Slot reads the number of a hash slot.
func Slot(number []byte) (int, error) {
	n, ok := integer.Parse(number)
	if !ok || n < 0 || n >= slot.Count {
		return 0, errSlot
	}
	return int(n), nil
}

// PatternSlot returns the hash slot of the keys that a glob pattern can match, if they all share one slot. They do if
// the pattern has no special character, or a complete hash tag before its first special character.
func PatternSlot(pattern []byte) (n int, ok bool) {
	special := bytes.IndexAny(pattern, `*?[\`)
	if special < 0 {
		return slot.Of(pattern), true
	}
	_, rest, _ := bytes.Cut(pattern[:special], []byte("{"))
	if bytes.IndexByte(rest, '}') > 0 {
		return slot.Of(pattern[:special]), true
	}
	return 0, false
}
