// Package keyspace announces changes of the data. Every change passes through it, whether a command, expiry or eviction
// made it, so that WATCH, blocked clients, client-side caches and observers miss none.
package keyspace

import (
	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine/audit"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/hotkeys"
	"valkey/server/engine/observe"
	"valkey/server/engine/waiting"
	"valkey/server/engine/watching"
	"valkey/store"
)

// Options are what a Keyspace needs.
type Options struct {
	Front     *session.Front
	Store     *store.Store
	Audit     *audit.Writes
	Observers *observe.List
	Effects   *effects.Log
	Changes   *change.Gate
	Waiting   *waiting.Table
	Watches   *watching.Watches
	Tracking  *watching.Tracking
	Events    *watching.Events
	HotKeys   *hotkeys.Tracker
}

// Keyspace ties the store to everything that must be told of its changes. The engine lock guards it.
type Keyspace struct {
	front     *session.Front
	store     *store.Store
	audit     *audit.Writes
	observers *observe.List
	effects   *effects.Log
	changes   *change.Gate
	waiting   *waiting.Table
	watches   *watching.Watches
	tracking  *watching.Tracking
	events    *watching.Events
	hotKeys   *hotkeys.Tracker

	// dirty counts the changes since the last save.
	dirty int64
	// wasDirty is set once a save or a load has taken changes out of dirty.
	wasDirty bool
	// ownBeyondDirty is what OwnChanges adds to dirty: the changes that were saved, less the disowned ones.
	ownBeyondDirty int64
}

// New returns the keyspace of a store.
func New(o Options) *Keyspace {
	return &Keyspace{
		front: o.Front, store: o.Store, audit: o.Audit, observers: o.Observers, effects: o.Effects, waiting: o.Waiting,
		watches: o.Watches, tracking: o.Tracking, events: o.Events, hotKeys: o.HotKeys, changes: o.Changes,
	}
}

// Dirty is rdb_changes_since_last_save. A save lowers it, so it does not show whether a command has changed data.
func (k *Keyspace) Dirty() int64 { return k.dirty }

// AddDirty counts changes.
func (k *Keyspace) AddDirty(changes int64) { k.dirty += changes }

// SetDirty sets the count of unsaved changes (see Dirty), after a save or a load.
func (k *Keyspace) SetDirty(changes int64) {
	k.wasDirty = k.EverChanged()
	k.ownBeyondDirty += k.dirty - changes
	k.dirty = changes
}

// OwnChanges counts the changes that could be lost with this server. Unlike Dirty, a save does not lower it.
func (k *Keyspace) OwnChanges() int64 { return k.dirty + k.ownBeyondDirty }

// DisownSince takes the latest changes out of OwnChanges, given its earlier value. It is for copies of what another
// shard has, and would send to a successor too.
func (k *Keyspace) DisownSince(earlier int64) { k.ownBeyondDirty = earlier - k.dirty }

// EverChanged reports whether any command has changed data in this process, a replayed one included.
func (k *Keyspace) EverChanged() bool { return k.wasDirty || k.dirty != 0 }

// Changed announces a key that has been written or deleted. by is the client's command that did it, or nil for the
// server.
func (k *Keyspace) Changed(db int, key []byte, by *session.Call) {
	if k.watches.Any() {
		k.watches.KeyChanged(db, key)
	}
	if k.waiting.AnyOnGone() {
		k.waiting.KeyChanged(db, key)
	}
	if k.front.Trackers.Known > 0 {
		var client *session.Client
		if by != nil {
			client = by.Client
		}
		k.tracking.KeyChanged(key, client)
	}
	if k.observers.WantKeys() {
		k.observers.KeyChanged(db, key)
	}
}

// Leaving announces a key that is about to be deleted or overwritten. No entry moves meanwhile, so the caller's entries
// stay valid.
func (k *Keyspace) Leaving(db int, key []byte, why observe.Departure) {
	if k.observers.WantDepartures() {
		k.observers.KeyLeaving(db, key, why)
	}
}

// Deleted announces a key that the server has deleted by itself, and records the deletion as an effect. key must not
// point into the deleted entry.
func (k *Keyspace) Deleted(db int, key []byte, class configs.NotifyFlags, event string, lazy bool) {
	k.changes.Passed()
	k.audit.Accept()
	k.Changed(db, key, nil)
	k.events.Publish(class, event, db, key)
	if k.effects.Wanted() {
		k.effects.RecordLapse(db, [][]byte{effects.Deletion(lazy), key})
	}
}

// Delete deletes keys on behalf of the server. It publishes "del" events, and propagates the deletions as one DEL.
func (k *Keyspace) Delete(db int, keys [][]byte) {
	argv := [][]byte{effects.Deletion(false)}
	for _, key := range keys {
		en := k.store.DB(db).Find(key, k.store.Hash(key))
		if !en.Exists() {
			continue
		}
		k.Leaving(db, key, observe.Deleted)
		k.store.DB(db).Remove(en)
		k.changes.Passed()
		k.audit.Accept()
		k.dirty++
		k.Changed(db, key, nil)
		k.events.Publish(configs.NotifyGeneric, "del", db, key)
		argv = append(argv, key)
	}
	if len(argv) > 1 {
		k.effects.Record(effects.ToAll, db, argv)
	}
}
