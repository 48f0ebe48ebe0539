package hashes

import (
	"math"

	"valkey/configs"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
)

// view is a hash as a client sees it, without its expired fields. A view is valid until the next write. The zero view
// has no fields.
type view struct {
	hash hashes.Hash
	// now is the current time in Unix milliseconds. Fields that expired before it are hidden.
	now int64
	has bool

	// digits is scratch space for the text of the value that find returned last, if that value is stored as a number.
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

// read returns a view of the hash at k. A missing key yields an empty view.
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

// all yields the fields that have not expired.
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

// change tracks one command's writes to a hash.
type change struct {
	w *engine.Write
	// expired counts the overwritten fields that had already expired.
	expired int
}

// set stores a field's value and expiry time. It reports whether clients see the field as new: it was missing or had
// expired.
func (ch *change) set(c *engine.Call, name, value []byte, deadline int64) bool {
	was := hashes.Set(ch.w.Edit(hashes.Kind{}), name, value, deadline)
	if was >= 0 && was < c.Wall().Ms() && c.Past(was) {
		ch.expired++
		return true
	}
	return was == hashes.Missing
}

// done ends the write and publishes event. If expired fields were overwritten, it publishes "hexpired" first.
func (ch *change) done(c *engine.Call, changes int, event string) {
	if ch.expired > 0 {
		c.Stats.ExpiredFields += uint64(ch.expired)
		ch.w.Event(configs.NotifyHash, "hexpired")
	}
	ch.w.DoneMany(changes, configs.NotifyHash, event)
}
