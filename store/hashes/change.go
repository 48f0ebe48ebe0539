package hashes

import (
	"valkey/store"
	"valkey/store/block"
	"valkey/store/ptable"
)

// Up to these limits, a hash stays a single block even if its reported encoding is hashtable, because a table would
// take more memory than the fields.
const (
	blockFields = 32
	blockBytes  = 2048
)

// Expect prepares a hash for a command that sets the given number of fields, new or not. If that number exceeds the
// listpack limit, the hash becomes a hashtable at once, as in Valkey.
func Expect(ed *store.Edit, fields int) {
	ed.Batch(fields)
	h := Of(ed.Value())
	if h.Encoding != store.Hashtable && fields > h.Limits.Hash.Entries {
		become(ed, &h, fields)
	}
}

// Missing is what Set returns for a field that was not there.
const Missing = ptable.Missing

// Set sets a field's value and deadline, which may be NoDeadline. It returns the field's previous deadline, or Missing
// if the field is new.
func Set(ed *store.Edit, name, value []byte, deadline int64) (was int64) {
	h := Of(ed.Value())
	return set(ed, &h, name, value, deadline, h.Limits.Hash)
}

func set(ed *store.Edit, h *Hash, name, value []byte, deadline int64, limit store.PackedLimits) (was int64) {
	deadline = storable(deadline)
	hash := h.Hash.Sum64(name)
	if t, big := h.table(); big {
		return t.Replace(hash, name, value, deadline)
	}
	k := h.block()
	fields := k.Len()
	i := k.Find(block.TagOf(hash), name)
	if i < 0 {
		fields++
		was = Missing
	} else {
		was = k.Deadline(i)
	}
	enc := h.Encoding
	if enc != store.Hashtable {
		enc = store.Listpack
		if deadline != NoDeadline || len(name) > limit.Value || len(value) > limit.Value || fields > limit.Entries ||
			k.Size()+k.OuterBytes()+len(name)+len(value) > store.PackedBytesMax {
			enc = store.Hashtable
		}
	}
	if enc == store.Hashtable && (fields > blockFields || k.Size()+len(name)+len(value) > blockBytes) {
		t := become(ed, h, fields)
		return t.Replace(hash, name, value, deadline)
	}
	switch fits := block.FitsDense(name, value, deadline); {
	case fits && k.Len() == 0:
		k.BeginDense()
	case !fits && k.Dense():
		k = spell(ed, h)
	}
	var e block.Edit
	if i < 0 {
		k.Append(&e, block.TagOf(hash), name, value, deadline)
	} else if enc == h.Encoding && k.Overwrite(i, value, deadline) {
		return was
	} else {
		k.Set(&e, i, value, deadline)
	}
	apply(ed, &e, enc, h.Body)
	return was
}

// storable clamps a deadline to what a field can hold. 0 becomes 1, because 0 means no deadline in a store.Element.
func storable(deadline int64) int64 {
	if deadline == 0 {
		return 1
	}
	return min(deadline, DeadlineMax)
}

// Expire sets the deadline of an existing field, or removes it if deadline is NoDeadline.
func Expire(ed *store.Edit, name []byte, deadline int64) {
	h := Of(ed.Value())
	hash := h.Hash.Sum64(name)
	deadline = storable(deadline)
	t, big := h.table()
	if !big && h.Encoding != store.Hashtable && h.Len() > blockFields {
		t, big = become(ed, &h, 0), true
	}
	if big {
		if it, ok := t.Find(hash, name); ok {
			t.Expire(&it, deadline)
		}
		return
	}
	k := h.block()
	if k.Dense() {
		k = spell(ed, &h)
	}
	if i := k.Find(block.TagOf(hash), name); i >= 0 && !k.Reschedule(i, deadline) {
		var e block.Edit
		k.Expire(&e, i, deadline)
		apply(ed, &e, store.Hashtable, h.Body)
	}
}

// Delete removes a field and reports whether there was one.
func Delete(ed *store.Edit, name []byte) bool {
	h := Of(ed.Value())
	hash := h.Hash.Sum64(name)
	if t, big := h.table(); big {
		return t.Delete(hash, name)
	}
	k := h.block()
	i := k.Find(block.TagOf(hash), name)
	if i < 0 {
		return false
	}
	var e block.Edit
	k.Delete(&e, i)
	apply(ed, &e, h.Encoding, h.Body)
	return true
}

// DeleteEach deletes the named fields, and returns how many of them existed.
func DeleteEach(ed *store.Edit, names [][]byte) (deleted int) {
	if t, big := (&Hash{ed.Value()}).table(); big && len(names) > 1 {
		return t.DeleteAll(names)
	}
	ed.Batch(len(names))
	for _, name := range names {
		if Delete(ed, name) {
			deleted++
		}
	}
	return deleted
}

// apply carries out the planned edit e of the block in body, resizing the body to fit, and sets the encoding to enc.
func apply(ed *store.Edit, e *block.Edit, enc store.Encoding, body []byte) {
	need := e.Need()
	if need > len(body) {
		v := ed.Resize(enc, need)
		e.Rebase(v.Body[:len(body)])
		e.Apply(v.Body)
		return
	}
	if need > 0 {
		e.Apply(body)
	}
	ed.Resize(enc, need)
}

// spell converts a dense block (integers in binary) to a text block, which can hold any field, and returns it. Fields
// keep their indexes.
func spell(ed *store.Edit, h *Hash) block.Block {
	var room [blockBytes]byte
	k := h.block()
	body := k.Spelled(room[:0], &h.Hash)
	h.Value = ed.Resize(h.Encoding, len(body))
	copy(h.Body, body)
	return h.block()
}

// become converts a single-block hash to a table with capacity for the given number of fields.
func become(ed *store.Edit, h *Hash, fields int) ptable.Table {
	k := h.block()
	t := ptable.At(h.Arena, &h.Hash, ptable.New(h.Arena, block.Pairs))
	t.Reserve(max(fields, k.Len()))
	for e := range k.Each {
		t.Put(h.Hash.Sum64(e.Key), e.Key, e.Value, e.Deadline)
	}
	k.FreeOuter()
	h.Value = ed.Resize(store.Hashtable, rootBytes)
	h.setRoot(t.Ref())
	return t
}
