package plan

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"
	"unsafe"

	"valkey/server/search/offheap"
	"valkey/server/search/query"
	"valkey/server/search/schema"
	"valkey/store/mem"
)

// These constants are the number of leading characters of a value that form its sort key. Documents whose sort keys are
// equal are ordered by reading their full values from the keyspace.
const (
	textKeyRunes     = 32
	tagKeyRunes      = 128
	sortableKeyRunes = 256
)

// sortKeys holds a prefix of each document's value in a TAG or TEXT field, for SORTBY. It is empty for other field
// types.
type sortKeys struct {
	arena  *mem.Arena
	runes  int
	column offheap.Array[sortKey]
}

// sortKey refers to a stored prefix: the high bits hold its arena reference, and the low lengthBits its length plus 1.
// It is 0 for a document without a value.
type sortKey uint64

const lengthBits = 16

func (k sortKey) ref() mem.Ref { return mem.Ref(k >> lengthBits) }
func (k sortKey) len() int     { return int(k&(1<<lengthBits-1)) - 1 }

func newSortKeys(a *mem.Arena, f *schema.Field) sortKeys {
	switch {
	case f.Type != schema.Tag && f.Type != schema.Text:
		return sortKeys{}
	case f.Sortable:
		return sortKeys{arena: a, runes: sortableKeyRunes}
	case f.Type == schema.Tag:
		return sortKeys{arena: a, runes: tagKeyRunes}
	}
	return sortKeys{arena: a, runes: textKeyRunes}
}

func (s *sortKeys) get(doc uint32) sortKey {
	if int(doc) >= len(s.column.Items) {
		return 0
	}
	return s.column.Items[doc]
}

// text returns the prefix that k refers to. The string points into the arena, and is valid until the next change.
func (s *sortKeys) text(k sortKey) string {
	if k.len() <= 0 {
		return ""
	}
	return unsafe.String(mem.At[byte](s.arena, k.ref()), k.len())
}

// mayBeCut reports whether k has the maximum length, so that it may be only a prefix of the value.
func (s *sortKeys) mayBeCut(k sortKey) bool { return utf8.RuneCountInString(s.text(k)) == s.runes }

// set replaces the sort key of doc with a prefix of value. A nil value removes the sort key.
func (s *sortKeys) set(doc uint32, value []byte) error {
	if old := s.get(doc); old != 0 {
		s.column.Items[doc] = 0
		if old.len() > 0 {
			s.arena.Free(old.ref(), old.len())
		}
	}
	if value == nil || s.runes == 0 {
		return nil
	}
	if err := s.column.Extend(int(doc) + 1); err != nil {
		return err
	}
	n := len(value)
	if n > s.runes {
		n = 0
		for range s.runes {
			_, size := utf8.DecodeRune(value[n:])
			n += size
		}
	}
	var r mem.Ref
	if n > 0 {
		r = s.arena.Alloc(n)
		copy(s.arena.Bytes(r, n), value)
	}
	s.column.Items[doc] = sortKey(r)<<lengthBits | sortKey(n+1)
	return nil
}

// TextOrder returns the comparison function for the values of a field that is not NUMERIC. Values compare bytewise,
// except that RediSearch ignores case in a SORTABLE field without UNF.
func TextOrder(q *query.Query, f *schema.Field) func(a, b string) int {
	if q.Normalized && f.Sortable && !f.Unnormalized && !f.CaseSensitive {
		return compareLowered
	}
	return strings.Compare
}

func compareLowered(a, b string) int {
	for a != "" && b != "" {
		if a[0] == b[0] && a[0] < utf8.RuneSelf {
			a, b = a[1:], b[1:]
			continue
		}
		x, n := utf8.DecodeRuneInString(a)
		y, m := utf8.DecodeRuneInString(b)
		if order := cmp.Compare(unicode.ToLower(x), unicode.ToLower(y)); order != 0 {
			return order
		}
		a, b = a[n:], b[m:]
	}
	return cmp.Compare(len(a), len(b))
}
