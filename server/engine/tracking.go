package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/store"
	"valkey/store/packed"
	"valkey/store/sets"
)

// readTable has the keys that clients with CLIENT TRACKING have read since they last heard of a change of them: each
// with the ids of its readers. It is a database of sets in the store's memory, out of the collector's sight, which no
// command reaches: so it is as compact as any set, counts as used memory, and goes in slices.
//
// As in Valkey, keys of all databases share it, and a client that leaves, or switches tracking off, is not looked for
// in it: its ids go with the keys, or when the set has to grow. The table goes with the last client that may be in it.
type readTable struct {
	keys     *store.DB // nil until a client has read one
	readers  int       // in all sets
	overfull int       // how often in a row limitRead could not do enough

	ids     []uint64 // of the readers at hand, kept for reuse
	message session.Invalidation
	refs    []command.KeyRef
}

func (t *readTable) any() bool { return t.keys != nil && t.keys.Len() > 0 }

// ReadCounts gives the keys that clients have in caches of their own, as far as it is known, and their readers, for
// INFO.
func (e *Engine) ReadCounts() (keys, readers int) {
	if t := &e.readers; t.any() {
		return t.keys.Len(), t.readers
	}
	return 0, 0
}

// remember notes the keys of a command that reads for the client that hears of their changes. Within EXEC or a script
// that is the one that sent it; the script itself reads nothing.
func (e *Engine) remember(c *Call) {
	cl := e.Current().Client
	if cl.Tracking == nil || !cl.Tracking.Remembers() || c.Cmd.Group == command.GroupScripting {
		return
	}
	t := &e.readers
	t.refs, _ = c.Cmd.AppendKeys(c.Argv, t.refs[:0]) // a call that is wrong has read nothing
	for _, ref := range t.refs {
		t.add(e, c.Key(ref.Index), cl.ID)
	}
	e.settle()
}

func (t *readTable) add(e *Engine, k KeyName, id uint64) {
	if t.keys == nil {
		t.keys = e.Store.Aside().DB(0)
	}
	reader := packed.Element{Num: int64(id), IsNum: true}
	en := t.keys.Find(k.Name, k.Hash)
	var ed store.Edit
	switch s := sets.Of(en); {
	case !en.Exists():
		ed = t.keys.Make(k.Name, k.Hash, sets.Kind{}, store.NoExpire)
		sets.Begin(&ed, true)
	case s.Contains(reader):
		return
	default:
		ed = t.keys.Edit(en)
		if s.Len() >= 2*e.Clients.Len()+readersFree {
			t.sweep(e, &ed)
		}
	}
	sets.AddMember(&ed, reader)
	ed.End()
	t.readers++
}

// readersFree is how many readers a key has at least before those that are gone are looked for.
const readersFree = 16

// sweep takes the readers that are gone out of a set. At least half of them are, so it costs little for each.
func (t *readTable) sweep(e *Engine, ed *store.Edit) {
	for _, id := range t.readersOf(ed.Entry()) {
		if e.Clients.ByID(id) == nil && sets.RemoveMember(ed, packed.Element{Num: int64(id), IsNum: true}) {
			t.readers--
		}
	}
}

// readersOf gives the ids in a set; they are valid until the next call.
func (t *readTable) readersOf(en store.Entry) []uint64 {
	if cap(t.ids) > readersKept {
		t.ids = nil
	}
	t.ids = t.ids[:0]
	for m := range sets.Of(en).Each {
		id := m.Num
		if !m.IsNum {
			id, _ = integer.Parse(m.Text)
		}
		t.ids = append(t.ids, uint64(id))
	}
	return t.ids
}

// readersKept is for how many ids room is kept.
const readersKept = 16 << 10

// invalidate tells those who may have a key in a cache of their own that it has changed; by is as for signal.
func (e *Engine) invalidate(name []byte, by *session.Call) {
	var client *session.Client
	if by != nil {
		client = by.Client
	}
	e.Trackers.Changed(name, client)
	if e.readers.any() {
		e.tellReaders(name, client)
	}
}

// tellReaders tells those who have read a key, and forgets them until they read it again. Who changed it and has asked
// for NOLOOP need not hear of it.
func (e *Engine) tellReaders(name []byte, by *session.Client) {
	t := &e.readers
	en := t.keys.Find(name, e.Store.Hash(name))
	if !en.Exists() {
		return
	}
	t.message.OfKey(name) // which may be the entry's own
	ids := t.readersOf(en)
	t.readers -= len(ids)
	t.keys.Remove(en)
	e.settle()
	for _, id := range ids {
		cl := e.Clients.ByID(id)
		if cl == nil || cl.Tracking == nil || cl.Tracking.Broadcast || cl.Tracking.NoLoop && cl == by {
			continue
		}
		e.Invalidate(cl, &t.message)
	}
}

// invalidateAll tells every client that tracks that nothing it knows of any key is true any more.
func (e *Engine) invalidateAll() {
	if e.Trackers.Known == 0 {
		return
	}
	for cl := range e.Clients.All {
		if cl.Tracking != nil {
			e.readers.message.OfAll(cl.W.Proto)
			e.Invalidate(cl, &e.readers.message)
		}
	}
	e.dropRead()
}

// dropRead empties the table.
func (e *Engine) dropRead() {
	if t := &e.readers; t.any() {
		t.keys.Flush(true)
		t.readers = 0
		e.settle()
	}
}

// limitRead takes random keys out of the table while it has more than tracking-table-max-keys, or the system has no
// memory for more, and tells their readers, as if the keys had changed. How many go at once grows with the number of
// times that this was not enough.
func (e *Engine) limitRead() {
	t, limit := &e.readers, int(e.Config.TrackingTableMaxKeys)
	if !t.any() || e.Busy() {
		return
	}
	if e.limited && t.keys.Ensure(0) != nil {
		limit = t.keys.Len() / 2
	} else if limit == 0 {
		return
	}
	for n := readEvictions * (t.overfull + 1); t.keys.Len() > limit; n-- {
		if n == 0 {
			t.overfull++
			return
		}
		e.tellReaders(t.keys.Random().Key(), nil)
	}
	t.overfull = 0
}

// readEvictions is how many keys go at once at first.
const readEvictions = 100
