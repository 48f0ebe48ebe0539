package engine

import (
	"bytes"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/store"
)

// Call is one command being executed: what a handler sees. It is valid until the handler returns.
type Call struct {
	session.Call
	*Engine
	DB *store.DB

	run          Handler
	mark         int          // where the reply to the client begins
	flags        command.Flag // the command's, or what the script that it names makes of them
	script       *Script      // that has called the command
	hash         uint64       // of the first key, computed ahead of execution
	hashed       bool
	retry        bool // runs again after a wait
	blockedAgain bool // and found nothing: it waits on
	changed      bool // it has ended a change, see Write
	noEffect     bool
	effects      int   // effects recorded in place of the command itself
	waits        int64 // in strict mode, the mark of a client's command on data; else 0

	touched []touchedKey // under invariants: keys reached through the doors
}

// KeyName is a key of a call with its hash.
type KeyName struct {
	Name []byte
	Hash uint64
}

// Key gives the key at argument i.
func (c *Call) Key(i int) KeyName {
	if c.hashed && i == c.Cmd.FirstKey {
		return KeyName{c.Argv[i], c.hash}
	}
	return c.KeyOf(c.Argv[i])
}

// KeyOf gives the key of a name that is declared, but not at a place of its own.
func (c *Call) KeyOf(name []byte) KeyName { return KeyName{name, c.Store.Hash(name)} }

// DynamicKey gives a key that the declaration cannot name, as its name comes from data: for commands that declare such
// accesses.
func (c *Call) DynamicKey(name []byte) KeyName {
	c.declareDynamic(name)
	return c.KeyOf(name)
}

// Read is the door for reading: the live entry at a key, or the zero Entry. It counts hit or miss and touches the
// entry's LRU or LFU unless the client asked not to (CLIENT NO-TOUCH).
func (c *Call) Read(k KeyName) store.Entry {
	en := c.Look(k)
	if en.Exists() {
		c.touch(en)
	}
	return en
}

// Look is Read that leaves the LRU or LFU alone: for EXISTS, TYPE and TTL, which ask about a key and do not use its
// value.
func (c *Call) Look(k KeyName) store.Entry {
	en := c.Peek(k)
	if !en.Exists() {
		c.Stats.KeyspaceMisses++
		c.Event(configs.NotifyKeyMiss, "keymiss", k)
		return en
	}
	c.Stats.KeyspaceHits++
	return en
}

// ReplyString replies a string that exists. A large one is not copied: the connection sends it from where it lies, so
// unread replies cost nothing, however many there are.
func (c *Call) ReplyString(en store.Entry) {
	var scratch [20]byte
	b := en.Bytes(&scratch)
	if !c.Engine.Shares(len(b)) || !c.lend(en, 0, len(b)) {
		c.Reply.Bulk(b)
	}
}

// minorParts says from where a part of a string is a minor one: below one in so many.
const minorParts = 8

// ReplyRange is ReplyString for the bytes from..to. A minor part is copied: a write would have to copy all of a value
// that is lent.
func (c *Call) ReplyRange(en store.Entry, from, to int) {
	var scratch [20]byte
	b := en.Bytes(&scratch)
	if n := to - from; n < len(b)/minorParts || !c.Engine.Shares(n) || !c.lend(en, from, to) {
		c.Reply.Bulk(b[from:to])
	}
}

// lend has the client's connection send a value from where it lies.
func (c *Call) lend(en store.Entry, from, to int) bool {
	cl := c.Client
	if cl.Link == nil || c.Reply != &cl.W || cl.Reply != session.ReplyOn || cl.IsReplica() || cl.Obeyed {
		return false // nobody sends the reply, or it may be taken back
	}
	p, ok := en.Pin(nil)
	if ok {
		e := c.Engine
		c.Reply.BulkShared(p.Bytes()[from:to], func() {
			e.Lock()
			defer e.Unlock()
			e.Store.Unpin(p)
		})
	}
	return ok
}

// Peek is Read without any trace: no statistics, no event, no LRU.
func (c *Call) Peek(k KeyName) store.Entry { return c.lookup(c.DB, k) }

// Stored is Peek for commands that show how a key is kept: one whose time has passed is found until it is deleted.
func (c *Call) Stored(k KeyName) store.Entry {
	c.touches(k)
	return c.DB.Find(k.Name, k.Hash)
}

// ReadTyped is Read for a key that must hold a value of a type or nothing.
func (c *Call) ReadTyped(k KeyName, t store.Type) (store.Entry, error) { return mustBe(c.Read(k), t) }

func mustBe(en store.Entry, t store.Type) (store.Entry, error) {
	if en.Exists() && en.Type() != t {
		return store.Entry{}, ErrWrongType
	}
	return en, nil
}

func (c *Call) touch(en store.Entry) {
	if c.Client.NoTouch && c.Cmd.Name != "touch" {
		return
	}
	en.Touch()
}

func (c *Call) lookup(db *store.DB, k KeyName) store.Entry {
	c.touches(k)
	en := db.Find(k.Name, k.Hash)
	if en.Exists() && c.Hidden(en) {
		c.expired(db.ID(), k)
		return store.Entry{}
	}
	return en
}

// Live reports whether an entry that a walk through the database found is there for this client. One whose time has
// passed is deleted, as Read would; the walk may go on.
func (c *Call) Live(en store.Entry) bool {
	if !c.Hidden(en) {
		return true
	}
	c.expired(c.Client.DB, c.KeyOf(bytes.Clone(en.Key()))) // the name dies with the entry
	return false
}

// signal tells transactions that watch a key, clients that wait for its end, those that may have it in a cache of their
// own, and search indexes, that it has changed or gone. by is the command of a client that did it, nil for the server's
// own doing.
func (e *Engine) signal(db int, name []byte, by *session.Call) {
	if e.watched.any() {
		e.touchWatched(db, name)
	}
	if e.blocked.onGone > 0 {
		e.signalGone(db, name)
	}
	if e.Trackers.Known > 0 {
		e.invalidate(name, by)
	}
	if e.indexed {
		e.Indexes.Changed(db, name)
	}
}

// Event publishes a keyspace event about a key of the current database, if notify-keyspace-events wants its class.
func (c *Call) Event(class configs.NotifyFlags, event string, k KeyName) {
	if c.Config.NotifyKeyspaceEvents&class != 0 {
		c.notify(class, event, k.Name, c.Client.DB)
	}
}

// Retrying is true when the command runs again because what it waited for may have come.
func (c *Call) Retrying() bool { return c.retry }

// SelectDB changes the client's database.
func (c *Call) SelectDB(db int) {
	c.Client.DB = db
	c.DB = c.Store.DB(db)
}
