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

// How many characters of a value are its sort key. Values that agree in all of those are ordered by reading them from
// their keys.
const (
	textKeyRunes     = 32
	tagKeyRunes      = 128
	sortableKeyRunes = 256
)

// sortKeys are the beginnings of the values of a TAG or TEXT field, by document. Those of another field are empty.
type sortKeys struct {
	arena  *mem.Arena
	runes  int
	column offheap.Array[sortKey]
}

// sortKey is the place of a key in the arena, above its length plus 1. It is 0 for a document without a value.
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

// text is good until the next change.
func (s *sortKeys) text(k sortKey) string {
	if k.len() <= 0 {
		return ""
	}
	return unsafe.String(mem.At[byte](s.arena, k.ref()), k.len())
}

// mayBeCut reports whether a key's value may go on behind it.
func (s *sortKeys) mayBeCut(k sortKey) bool { return utf8.RuneCountInString(s.text(k)) == s.runes }

// set replaces the key of a document; nil is no value.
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

// TextOrder returns how the values of a field that is not NUMERIC compare: by their bytes, but RediSearch ignores the
// case of a SORTABLE field without UNF.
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
