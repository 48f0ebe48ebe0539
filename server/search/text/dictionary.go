package text

import (
	"bytes"
	"iter"

	"valkey/store/mem"
	"valkey/store/tree"
)

// ref is a mem.Ref shortened to 32 bits, which is enough for an arena of at most indexBytesMax.
type ref uint32

func at[T any](a *mem.Arena, r ref) *T { return mem.At[T](a, mem.Ref(r)) }

// dictionary is an ordered map from strings to refs. Each item is one allocation: 8 bytes for the value, followed by
// the tree entry that holds the key.
type dictionary struct {
	arena *mem.Arena
	tree  tree.Tree
}

const valueBytes = 8

func newDictionary(a *mem.Arena) dictionary { return dictionary{a, tree.At(a, tree.New(a))} }

// scoreOf returns a key's first 6 bytes as a number, with which the tree compares most keys without reading them.
func scoreOf(key []byte) float64 {
	var score uint64
	for i := range 6 {
		score <<= 8
		if i < len(key) {
			score |= uint64(key[i])
		}
	}
	return float64(score)
}

func entryOf(item ref) mem.Ref { return mem.Ref(item) + valueBytes/8 }

func itemOf(entry mem.Ref) ref {
	if entry == 0 {
		return 0
	}
	return ref(entry - valueBytes/8)
}

func (d *dictionary) key(item ref) []byte { return tree.Member(d.arena, entryOf(item)) }

func (d *dictionary) value(item ref) *ref { return at[ref](d.arena, item) }

// find returns the item of a key, or 0.
func (d *dictionary) find(key []byte) ref { return itemOf(d.tree.Find(scoreOf(key), key)) }

func (d *dictionary) insert(key []byte, value ref) (item ref) {
	item = ref(d.arena.Alloc(valueBytes + tree.EntrySize(len(key))))
	*d.value(item) = value
	tree.PutEntry(d.arena, entryOf(item), scoreOf(key), key)
	d.tree.Insert(entryOf(item))
	return item
}

func (d *dictionary) remove(item ref) {
	d.tree.Remove(entryOf(item))
	d.arena.Free(mem.Ref(item), valueBytes+tree.EntryBytes(d.arena, entryOf(item)))
}

// seek returns a cursor at the first item whose key is greater than or equal to key.
func (d *dictionary) seek(key []byte) tree.Cursor {
	bound := tree.EntryBound(scoreOf(key), key, false)
	return d.tree.SeekBound(&bound)
}

// withPrefix yields the items whose keys begin with a prefix, in order.
func (d *dictionary) withPrefix(prefix []byte) iter.Seq[ref] {
	return func(yield func(ref) bool) {
		for cursor := d.seek(prefix); ; {
			item := itemOf(cursor.Next())
			if item == 0 || !bytes.HasPrefix(d.key(item), prefix) || !yield(item) {
				return
			}
		}
	}
}
