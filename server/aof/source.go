package aof

import (
	"strconv"
	"strings"
)

// Source is the form of repl.Source that files store: which primary a replica's history came from. It is zero if that
// is unknown.
type Source struct {
	Primary     uint64
	Heard, Idle int64
}

// Append appends s to b as one word.
func (s Source) Append(b []byte) []byte {
	b = strconv.AppendUint(b, s.Primary, 16)
	b = strconv.AppendInt(append(b, ','), s.Heard, 10)
	return strconv.AppendInt(append(b, ','), s.Idle, 10)
}

// ParseSource parses what [Source.Append] writes. It returns the zero value for anything else.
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
