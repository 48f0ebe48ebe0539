package engine

import (
	"bytes"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine/hotkeys"
	"valkey/server/engine/state"
	"valkey/store"
)

// KeyName is a key of a call with its hash.
type KeyName struct {
	Name []byte
	Hash uint64
}

// Key returns the key at argument i.
func (c *Call) Key(i int) KeyName {
	if c.hashed && i == c.Cmd.FirstKey {
		return KeyName{c.Argv[i], c.hash}
	}
	return c.KeyOf(c.Argv[i])
}

// KeyOf returns the KeyName for name, which must be one of the command's declared keys.
func (c *Call) KeyOf(name []byte) KeyName { return KeyName{name, c.Store.Hash(name)} }

// DynamicKey returns a key whose name comes from data. The command must declare DynamicKeys.
func (c *Call) DynamicKey(name []byte) KeyName {
	c.declareDynamic(name)
	return c.KeyOf(name)
}

// Read returns the live entry at a key, or the zero Entry. It counts a hit or a miss, and updates the entry's LRU or
// LFU unless the client has set CLIENT NO-TOUCH.
func (c *Call) Read(k KeyName) store.Entry {
	en := c.Look(k)
	if en.Exists() {
		c.touch(en)
	}
	return en
}

// Look is Read without the update of LRU or LFU: for EXISTS, TYPE and TTL, which do not use the value.
func (c *Call) Look(k KeyName) store.Entry {
	if c.Config.HotkeysTopK != 0 {
		c.sample(c.DB, k)
	}
	en := c.Peek(k)
	if !en.Exists() {
		c.Stats.KeyspaceMisses++
		if c.Server.Events.Wanted(configs.NotifyKeyMiss) {
			c.needsExclusive()
			c.Server.Events.Publish(configs.NotifyKeyMiss, "keymiss", c.Client.DB, k.Name)
		}
		return en
	}
	c.Stats.KeyspaceHits++
	return en
}

// Peek is Read without any trace: no statistics, no event, no LRU.
func (c *Call) Peek(k KeyName) store.Entry { return c.lookup(c.DB, k) }

// Stored is Peek for commands that show how a key is stored: it finds an expired key until that is deleted.
func (c *Call) Stored(k KeyName) store.Entry {
	c.touches(k)
	return c.DB.Find(k.Name, k.Hash)
}

// ReadTyped is Read, but returns ErrWrongType if the key exists with a type other than t.
func (c *Call) ReadTyped(k KeyName, t store.Type) (store.Entry, error) { return mustBe(c.Read(k), t) }

func mustBe(en store.Entry, t store.Type) (store.Entry, error) {
	if en.Exists() && en.Type() != t {
		return store.Entry{}, ErrWrongType
	}
	return en, nil
}

func (c *Call) touch(en store.Entry) {
	switch {
	case c.Client.NoTouch && c.Cmd.Name != "touch":
	case c.reader != nil:
		c.reader.used = append(c.reader.used, en)
	default:
		en.Touch()
	}
}

// sample offers a client's access to a key to the HOTKEYS sampler. A parallel read buffers the sample until the read
// has succeeded.
func (c *Call) sample(db *store.DB, k KeyName) {
	r, sampler := c.reader, &c.Server.sampler
	if r != nil {
		sampler = &r.sampler
	}
	if !sampler.Picks(c.Config.HotkeysSamplingPercentage) || c.Replayed() {
		return
	}
	access := hotkeys.Access{Name: k.Name, Hash: k.Hash, DB: db.ID()}
	if r != nil {
		r.sampled = append(r.sampled, access)
	} else {
		c.Server.HotKeys.Add(access)
	}
}

func (c *Call) lookup(db *store.DB, k KeyName) store.Entry {
	c.touches(k)
	en := db.Find(k.Name, k.Hash)
	if en.Exists() && c.Hidden(en) {
		c.expire(db.ID(), k)
		return store.Entry{}
	}
	return en
}

// Live reports whether en, found by a scan of the database, is unexpired for this client. An expired entry is deleted,
// as by Read, and the scan may continue.
func (c *Call) Live(en store.Entry) bool {
	if !c.Hidden(en) {
		return true
	}
	c.expire(c.Client.DB, c.KeyOf(bytes.Clone(en.Key()))) // The name is cloned, as it is freed with the entry.
	return false
}

// ScanSlots is a step of a scan over the slots from first to last of the client's database. As in SCAN, the low bits of
// a cursor are the current slot, and 0 begins and ends the scan.
func (c *Call) ScanSlots(first, last int, cursor uint64, emit func(store.Entry)) (next uint64) {
	switch at := int(cursor % slot.Count); {
	case at > last:
		return 0
	case at < first:
		cursor = uint64(first)
	}
	next = c.DB.Scan(cursor, emit)
	if int(next%slot.Count) > last {
		return 0
	}
	return next
}

// Hidden reports whether an entry has expired for this client.
func (c *Call) Hidden(en store.Entry) bool { return en.ExpiredAt(c.Wall().Ms()) && !c.SeesExpired() }

// SeesExpired reports whether expired keys are still visible to this client. They are to the source of an import, to a
// replica's primary (which alone decides when a key is deleted), and to a module that reads in the middle of a change.
func (c *Call) SeesExpired() bool {
	return c.Client.Replays || c.Config.ImportMode && c.Client.ImportSource || c.Server.States.Any(state.Frozen)
}

// expire deletes an expired key. While expiry is suspended, a read leaves the key in place, but a write still deletes
// it, so as not to reuse the expired value.
func (c *Call) expire(db int, k KeyName) {
	if x := c.Server.Expirer; c.Cmd.Flags.Has(command.Write) || !x.Held() {
		c.needsExclusive()
		x.Delete(db, k.Name, k.Hash)
	}
}

// Past reports whether the expiry time at (Unix ms) has already passed, so that the key should be deleted instead of
// given that time. It returns false during an import or a load and on a replica, where the data's source will delete
// the key.
func (c *Call) Past(at int64) bool {
	imports := c.Config.ImportMode || c.Client.SlotLink == session.SlotImport
	return at <= c.Wall().Ms() && !imports && !c.Server.States.Any(state.Replica|state.Loading)
}

// ReplyString replies with the value of en, an existing string. A large value is not copied: the connection sends it
// from the store, so unread replies cost no memory.
func (c *Call) ReplyString(en store.Entry) {
	var scratch [20]byte
	b := en.Bytes(&scratch)
	if !c.Front.Shares(len(b)) || !c.lend(en, 0, len(b)) {
		c.Reply.Bulk(b)
	}
}

// minorParts is the threshold of ReplyRange: a range shorter than 1/minorParts of its string is copied.
const minorParts = 8

// ReplyRange is ReplyString for the bytes from..to. A small part of a string is copied, because a write to a value that
// is being sent from the store has to copy the whole value.
func (c *Call) ReplyRange(en store.Entry, from, to int) {
	var scratch [20]byte
	b := en.Bytes(&scratch)
	if n := to - from; n < len(b)/minorParts || !c.Front.Shares(n) || !c.lend(en, from, to) {
		c.Reply.Bulk(b[from:to])
	}
}
