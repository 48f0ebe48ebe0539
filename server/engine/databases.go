package engine

import (
	"valkey/server/cluster/migration"
	"valkey/store"
)

// FlushAll empties all databases.
func (e *Engine) FlushAll(lazy bool) {
	for db := range e.Store.Each {
		e.flush(db.ID(), lazy)
	}
	e.invalidateAll()
}

// Flush empties a database. With lazy, the memory of its keys is freed in slices later.
func (e *Engine) Flush(db int, lazy bool) {
	e.flush(db, lazy)
	e.invalidateAll()
}

func (e *Engine) flush(db int, lazy bool) {
	if e.Mover != nil {
		e.Mover.Flushing(migration.AllSlots)
	}
	e.touchAllWatched(db, none)
	n := e.Store.DB(db).Flush(lazy)
	e.settle()
	e.own.forget(db)
	if e.indexed {
		e.Indexes.Flushed(db)
	}
	if e.blocked.onGone > 0 {
		e.signalDB(db)
	}
	e.Dirty += int64(n)
}

// SwapDB exchanges the contents of two databases. Clients stay where they are: a key that one watches has changed, and
// a key that one waits for may be there now.
func (c *Call) SwapDB(a, b int) {
	e := c.Engine
	c.changed = true
	e.Dirty++
	if a == b {
		return
	}
	e.touchAllWatched(a, b)
	e.touchAllWatched(b, a)
	e.Store.Swap(a, b)
	e.settle()
	if e.indexed {
		e.Indexes.Swapped(a, b)
	}
	e.signalDB(a)
	e.signalDB(b)
	e.invalidateAll() // Valkey says nothing, and leaves its clients with values of the other database
}

// Exchange puts the contents of a second set of databases in place of the live ones, whose contents it takes.
func (e *Engine) Exchange(a *store.Aside) {
	e.Dirty++
	for db, byName := range e.watched.byDB {
		for name, of := range byName {
			key := []byte(name)
			if !e.exists(db, key) && !a.DB(db).Find(key, e.Store.Hash(key)).Exists() {
				continue
			}
			for _, w := range of.list {
				spoil(w.Client)
			}
		}
	}
	a.Swap()
	e.settle()
	for db := range e.Store.Databases() {
		e.signalDB(db)
	}
	e.invalidateAll()
}

// none is no database.
const none = -1
