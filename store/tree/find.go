package tree

import (
	"bytes"

	"valkey/store/mem"
)

// Find returns the entry with a score and member, or zero.
func (t *Tree) Find(score float64, member []byte) mem.Ref {
	var p path
	b := EntryBound(score, member, true)
	t.find(&p, &b)
	if p.at == 0 {
		return 0
	}
	r := t.at(p.leaf, p.at-1)
	if t.key(r) != b.key || !bytes.Equal(Member(t.a, r), member) {
		return 0
	}
	return r
}
