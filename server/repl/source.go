package repl

import (
	"hash/fnv"
	"strings"
)

// Source tells from whom a replica has the end of its history. Its files keep it, so that after a restart it knows whom
// it had followed. It is zero if the server wrote that end itself, or does not know.
type Source struct {
	Primary uint64 // see Fingerprint
	Heard   int64  // when the stream came last, in Unix seconds
	Idle    int64  // the last bytes of the history, in which the primary only kept the link alive
}

// Fingerprint stands for the address of a primary. Unlike a name it has a fixed size, and needs no quotes in a file.
func Fingerprint(address string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(strings.ToLower(address))) // never fails
	return h.Sum64()
}

// Source is from whom the end of the history came.
func (h *History) Source() Source { return h.source }

// SetSource says so, until the history gets another id.
func (h *History) SetSource(s Source) { h.source = s }
