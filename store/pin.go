package store

import (
	"slices"

	"valkey/internal/invariant"
	"valkey/store/mem"
)

// PinMin is the length of the shortest string that can be pinned. Copying a shorter one is cheaper than tracking a pin.
const PinMin = 16 << 10

// Pinned is a string value whose bytes are neither moved nor freed until Unpin. Any goroutine may read the bytes; all
// else is restricted to the goroutine that owns the store.
type Pinned struct {
	ref      mem.Ref
	text     []byte
	changing Changing
	// orphaned is the callback set by WhenOrphaned.
	orphaned func()
	// orphan says that no entry refers to the value any more.
	orphan bool
}

// Changing is a callback that announces a write to bytes from..to (zero-based) of a pinned value. The bytes keep their
// old contents until it returns; it must ensure that other goroutines do not read them afterwards.
type Changing func(p *Pinned, from, to int)

// Bytes returns the value as it was when it was pinned, except for the ranges reported to Changing.
func (p *Pinned) Bytes() []byte { return p.text }

// WhenOrphaned registers f to be called once no entry refers to the value, so that only pins keep it in memory. f runs
// at once if that is already so, and otherwise inside the write that orphans the value. f must not use the store.
func (p *Pinned) WhenOrphaned(f func()) {
	p.orphaned = f
	if p.orphan {
		f()
	}
}

// pin is what the store knows of a pinned value.
type pin struct {
	cap     int
	holders []*Pinned
	// freed says that no entry refers to the value, so the last Unpin frees it.
	freed bool
	// lent says that the memory is a request buffer from Borrow that no entry has taken over yet.
	lent bool
	// abandoned says that the value is counted in Store.abandoned.
	abandoned bool
}

// Pin keeps the bytes of a string of at least PinMin bytes in place, whatever happens to the entry; if the entry drops
// the value, the last Unpin frees it. A write in place calls changing first or, if changing is nil, works on a copy of
// the whole value. Pin returns false if the value cannot be pinned.
func (s *Store) Pin(e Entry, changing Changing) (*Pinned, bool) {
	if !pinnable(e) {
		return nil, false
	}
	pinned := new(Pinned)
	return pinned, s.PinAs(pinned, e, changing)
}

func pinnable(e Entry) bool {
	h := e.header()
	return h.typ() == String && h.has(flagOuter) && e.outer(h).len >= PinMin
}

// PinAs is Pin with the caller's Pinned, which is new or has been unpinned.
func (s *Store) PinAs(pinned *Pinned, e Entry, changing Changing) bool {
	if !pinnable(e) {
		return false
	}
	o := e.outer(e.header())
	if s.pins == nil {
		s.pins = make(map[mem.Ref]pin)
	}
	p := s.pins[o.ref]
	if len(p.holders) == 0 {
		p.cap = o.cap
		s.pinnedBytes += o.cap
	}
	*pinned = Pinned{ref: o.ref, text: s.arena.Bytes(o.ref, o.len), changing: changing}
	p.holders = append(p.holders, pinned)
	s.pins[o.ref] = p
	return true
}

// Unpin ends a Pin; the bytes must not be read any more.
func (s *Store) Unpin(pinned *Pinned) { s.unpin(pinned, true) }

func (s *Store) unpin(pinned *Pinned, isFilled bool) {
	p := s.pins[pinned.ref]
	at := slices.Index(p.holders, pinned)
	invariant.Check(at >= 0, "store: unpin of what is not pinned")
	if p.holders = slices.Delete(p.holders, at, at+1); len(p.holders) > 0 {
		s.pins[pinned.ref] = p
		return
	}
	delete(s.pins, pinned.ref)
	s.pinnedBytes -= p.cap
	if p.lent {
		s.lentBytes.Add(-int64(p.cap))
	}
	if p.abandoned {
		s.abandoned -= p.cap
	}
	if !p.freed {
		return
	}
	s.freedPins -= p.cap
	if p.lent && !isFilled {
		s.arena.FreeUntouched(pinned.ref)
	} else {
		s.arena.Free(pinned.ref, p.cap)
	}
}

// PinnedBytes returns the bytes of all pinned values, each counted once.
func (s *Store) PinnedBytes() int { return s.pinnedBytes }

// Abandoned returns the bytes of deleted or replaced values that are still pinned without a Changing callback, as a
// reply pins the value that it sends. Used does not count these bytes.
func (s *Store) Abandoned() int { return s.abandoned }

func (s *Store) pinned(o outer) bool { return len(s.pins) != 0 && len(s.pins[o.ref].holders) > 0 }

// giveWay warns everyone who has pinned the value o that bytes from..to are about to change. It returns false, and
// warns nobody, if any of them has no Changing callback and so needs the value unchanged.
func (s *Store) giveWay(o outer, from, to int) bool {
	holders := s.pins[o.ref].holders
	for _, p := range holders {
		if p.changing == nil {
			return false
		}
	}
	for _, p := range holders {
		if end := min(to, len(p.text)); from < end {
			p.changing(p, from, end)
		}
	}
	return true
}

// freeOuter frees a separately allocated value, at once or when it is no longer pinned.
func (s *Store) freeOuter(o outer) {
	if s.pinned(o) {
		p := s.pins[o.ref]
		p.freed = true
		p.abandoned = slices.ContainsFunc(p.holders, func(h *Pinned) bool { return h.changing == nil })
		if p.abandoned {
			s.abandoned += o.cap
		}
		s.pins[o.ref] = p
		s.freedPins += o.cap
		for _, holder := range p.holders {
			holder.orphan = true
			if holder.orphaned != nil {
				holder.orphaned()
			}
		}
		return
	}
	s.arena.Free(o.ref, o.cap)
}

// Pin is Store.Pin.
func (e Entry) Pin(changing Changing) (*Pinned, bool) { return e.s.Pin(e, changing) }

// PinForLibrary pins a string of at least PinMin bytes for C code, which sees later in-place writes and may rely on a
// zero byte after the value.
func (db *DB) PinForLibrary(e Entry) *Pinned {
	s, h := db.s, e.header()
	o := e.outer(h)
	// A pin taken before the value shrank still reads the byte where the terminating zero would go, so the value must
	// move.
	readsBeyond := func(p *Pinned) bool { return len(p.text) > o.len }
	if o.cap == o.len || slices.ContainsFunc(s.pins[o.ref].holders, readsBeyond) {
		used := s.allocated()
		o = s.replace(o, o.len+1)
		putOuter(e.body(h), o)
		db.accountEntry(used, e)
	}
	s.arena.Bytes(o.ref, o.len+1)[o.len] = 0
	pinned, _ := s.Pin(e, func(*Pinned, int, int) {})
	return pinned
}
