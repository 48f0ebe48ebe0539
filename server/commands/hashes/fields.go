package hashes

import (
	"math"

	"valkey/configs"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
)

// view is a hash as a client sees it: good until the next write. The zero view has no fields.
type view struct {
	hash hashes.Hash
	now  int64 // fields whose deadline lies before are not there
	has  bool

	// digits holds the value that was found last, if that is stored as a number.
	digits block.Digits
}

func viewOf(c *engine.Call, en store.Entry) view {
	if !en.Exists() {
		return view{}
	}
	v := view{hash: hashes.Of(en.Value()), now: c.Wall().Ms(), has: true}
	if c.SeesExpired() {
		v.now = math.MinInt64
	}
	return v
}

// read is the view of the hash at a key, which may be missing.
func read(c *engine.Call, k engine.KeyName) (view, error) {
	en, err := c.ReadTyped(k, store.Hash)
	return viewOf(c, en), err
}

func (v *view) find(name []byte) (f hashes.Field, ok bool) {
	if !v.has {
		return f, false
	}
	f, ok = v.hash.Find(name, &v.digits)
	return f, ok && !f.Past(v.now)
}

// all yields the fields.
func (v *view) all(yield func(block.Element) bool) {
	if !v.has {
		return
	}
	for e := range v.hash.Each {
		if !v.past(e.Deadline) && !yield(e) {
			return
		}
	}
}

func (v *view) past(deadline int64) bool { return deadline != hashes.NoDeadline && deadline < v.now }

// change is what has come so far of writing to a hash.
type change struct {
	w       *engine.Write
	expired int // fields that were replaced after their time
}

// set gives a field a value and a deadline, and reports whether it is a new one for clients.
func (ch *change) set(c *engine.Call, name, value []byte, deadline int64) bool {
	was := hashes.Set(ch.w.Edit(hashes.Kind{}), name, value, deadline)
	if was >= 0 && was < c.Wall().Ms() && c.Past(was) {
		ch.expired++
		return true
	}
	return was == hashes.Missing
}

// done ends the change with its event, before which replaced fields have expired.
func (ch *change) done(c *engine.Call, changes int, event string) {
	if ch.expired > 0 {
		c.Stats.ExpiredFields += uint64(ch.expired)
		ch.w.Event(configs.NotifyHash, "hexpired")
	}
	ch.w.DoneMany(changes, configs.NotifyHash, event)
}
