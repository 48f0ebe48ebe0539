package streams

import (
	"encoding/binary"
	"unsafe"

	"valkey/store/mem"
	"valkey/store/tree"
)

// directory is an ordered map from names to records of type T. It is stored in the arena, and its zero value is empty.
//
// A record is one allocation: the T, whose size must be a multiple of 8, followed by an entry of package tree, which
// holds the name.
type directory[T any] struct{ tree mem.Ref }

// entryAt returns the offset, within a directory record, of the tree entry that follows the T. The unit is the arena's,
// 8 bytes.
func entryAt[T any]() mem.Ref {
	var record T
	return mem.Ref(unsafe.Sizeof(record) / 8)
}

func nameOf[T any](a *mem.Arena, record mem.Ref) []byte { return tree.Member(a, record+entryAt[T]()) }

func recordBytes[T any](name []byte) int { return int(entryAt[T]())*8 + tree.EntrySize(len(name)) }

// scoreOf returns a name's first six bytes as a tree score, so that most comparisons need not read the record.
func scoreOf(name []byte) float64 {
	var prefix [8]byte
	copy(prefix[2:], name)
	return float64(binary.BigEndian.Uint64(prefix[:]))
}

func (d *directory[T]) len(a *mem.Arena) int {
	if d.tree == 0 {
		return 0
	}
	t := tree.At(a, d.tree)
	return t.Len()
}

// find returns the record of a name.
func (d *directory[T]) find(a *mem.Arena, name []byte) (mem.Ref, bool) {
	if d.tree == 0 {
		return 0, false
	}
	t := tree.At(a, d.tree)
	entry := t.Find(scoreOf(name), name)
	if entry == 0 {
		return 0, false
	}
	return entry - entryAt[T](), true
}

// at returns record i.
func (d *directory[T]) at(a *mem.Arena, i int) mem.Ref {
	t := tree.At(a, d.tree)
	c := t.Seek(i)
	return c.Next() - entryAt[T]()
}

// each visits the records until yield returns false. The directory must not change meanwhile.
func (d *directory[T]) each(a *mem.Arena, yield func(mem.Ref) bool) {
	if d.tree == 0 {
		return
	}
	t := tree.At(a, d.tree)
	c := t.Seek(0)
	for entry := c.Next(); entry != 0 && yield(entry-entryAt[T]()); {
		entry = c.Next()
	}
}

// add makes a record under a name that the directory does not have.
func (d *directory[T]) add(a *mem.Arena, name []byte, value T) mem.Ref {
	record := a.Alloc(recordBytes[T](name))
	*mem.At[T](a, record) = value
	tree.PutEntry(a, record+entryAt[T](), scoreOf(name), name)
	d.link(a, record)
	return record
}

// remove frees a record.
func (d *directory[T]) remove(a *mem.Arena, record mem.Ref) {
	d.unlink(a, record)
	a.Free(record, recordBytes[T](nameOf[T](a, record)))
}

// link inserts an existing record that is in no directory.
func (d *directory[T]) link(a *mem.Arena, record mem.Ref) {
	if d.tree == 0 {
		d.tree = tree.New(a)
	}
	t := tree.At(a, d.tree)
	t.Insert(record + entryAt[T]())
}

// unlink takes a record out without freeing it.
func (d *directory[T]) unlink(a *mem.Arena, record mem.Ref) {
	t := tree.At(a, d.tree)
	t.Remove(record + entryAt[T]())
	if t.Len() == 0 {
		t.Drain(1, func(mem.Ref) {})
		d.tree = 0
	}
}

// drain frees records, last first, until *budget is spent, and reports whether any are left. empty, if not nil, is
// called first to free what a record refers to, from the same budget; it reports whether more of that remains.
func (d *directory[T]) drain(a *mem.Arena, budget *int, empty func(mem.Ref) bool) (more bool) {
	for ; d.tree != 0; *budget-- {
		last := d.at(a, d.len(a)-1)
		if *budget <= 0 || empty != nil && empty(last) {
			return true
		}
		d.remove(a, last)
	}
	return false
}

// bytes returns the memory of the directory and its records, plus outside(record) for each record if outside is not
// nil.
func (d *directory[T]) bytes(a *mem.Arena, outside func(mem.Ref) int) int {
	if d.tree == 0 {
		return 0
	}
	t := tree.At(a, d.tree)
	sum := t.Bytes()
	d.each(a, func(record mem.Ref) bool {
		sum += mem.Cap(recordBytes[T](nameOf[T](a, record)))
		if outside != nil {
			sum += outside(record)
		}
		return true
	})
	return sum
}
