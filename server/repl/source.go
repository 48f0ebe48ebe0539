package repl

import (
	"hash/fnv"
	"strconv"
	"strings"
)

// Source tells from whom a replica has the end of its history. Its files keep it, so that after a restart it knows whom
// it had followed. The zero value is none: the server wrote that end itself, or does not know.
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

// Append adds it to b as one word.
func (s Source) Append(b []byte) []byte {
	b = strconv.AppendUint(b, s.Primary, 16)
	b = strconv.AppendInt(append(b, ','), s.Heard, 10)
	return strconv.AppendInt(append(b, ','), s.Idle, 10)
}

// ParseSource reads such a word. Anything else is none.
func ParseSource(word string) Source {
	first, rest, _ := strings.Cut(word, ",")
	second, third, _ := strings.Cut(rest, ",")
	primary, err1 := strconv.ParseUint(first, 16, 64)
	heard, err2 := strconv.ParseUint(second, 10, 63)
	idle, err3 := strconv.ParseUint(third, 10, 63)
	if err1 != nil || err2 != nil || err3 != nil {
		return Source{}
	}
	return Source{Primary: primary, Heard: int64(heard), Idle: int64(idle)}
}

// Source is from whom the end of the history came.
func (h *History) Source() Source { return h.source }

// SetSource says so, until the history gets another id.
func (h *History) SetSource(s Source) { h.source = s }
