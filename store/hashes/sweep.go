package hashes

import (
	"valkey/store"
	"valkey/store/block"
)

var _ store.Timed = Kind{}

// Volatile reports whether any field has a deadline.
func (Kind) Volatile(v store.Value) bool { return Of(v).Volatile() }

// Due reports whether some field's deadline may be earlier than now. A big hash knows its earliest only to the second.
func (Kind) Due(v store.Value, now int64) bool {
	at := Of(v).Earliest()
	return at != NoDeadline && at < now
}

// Sweep removes up to n fields whose deadline lies before now.
func (Kind) Sweep(ed *store.Edit, now int64, n int, gone func(name []byte)) (more bool) {
	// The names are copied first, because a deletion invalidates the slices of all fields.
	env := ed.Value().Env
	names, ends := env.Scratch[:0], make([]int, 0, min(n, 128))
	note := func(e block.Element) {
		names = append(names, e.Key...)
		ends = append(ends, len(names))
	}
	h := Of(ed.Value())
	if t, big := h.table(); big {
		more = t.Due(now-1, n, note)
	} else {
		k := h.block()
		for e := range k.Each {
			if f := (Field{Deadline: e.Deadline}); len(ends) < n && f.Past(now) {
				note(e)
			}
		}
		more = len(ends) == n
	}
	from := 0
	for _, end := range ends {
		Delete(ed, names[from:end])
		gone(names[from:end])
		from = end
	}
	env.Scratch = names
	return more
}
