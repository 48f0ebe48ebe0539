package engine

import (
	"bytes"
	"cmp"
	"iter"

	"valkey/server/engine/reclaim"
	"valkey/store"
	"valkey/store/rdb"
)

// payloadLong is the smallest RESTORE payload, in bytes, that is parsed by a task. Such a value takes about 1 ms to
// build.
const payloadLong = 16 << 10

// ReadPayload parses the RESTORE payload in Argv[i] for the key in Argv[key]. If a task has to do that first, ready is
// false, and the handler returns nil without a reply. The errors are rdb.ErrPayloadSum and those of rdb.ReadPayload and
// rdb.Value.Loadable.
func (c *Call) ReadPayload(key, i int) (v rdb.Value, ready bool, err error) {
	p, kinds := c.Argv[i], c.Store.Kinds()
	if t, done := c.Deferred().(*restoring); done {
		if t.err == nil && t.hidden != nil && !c.canRecord(p, t.hidden.Bytes()) {
			t.err = store.ErrNoMemory
		}
		return t.value, true, cmp.Or(t.err, t.value.Loadable(c.Store))
	}
	if len(p) >= payloadLong && rdb.PayloadType(p) != rdb.TypeString && c.MayDefer() {
		t := &restoring{memory: c.engine.Memory}
		c.Defer(t)
		argv := c.Client.Block.Argv // Unlike c.Argv, these arguments outlive the batch.
		t.key = KeyName{argv[key], c.Store.Hash(argv[key])}
		t.next, t.stop = iter.Pull2(rdb.PayloadPieces(argv[i], kinds, c.Server.Switches.SkipChecksums, t.memory.CanAllocate))
		return rdb.Value{}, false, nil
	}
	if _, sound := rdb.PayloadFooter(p); !sound && !c.Server.Switches.SkipChecksums {
		return rdb.Value{}, true, rdb.ErrPayloadSum
	}
	var room rdb.Room
	if len(p) >= payloadLong && !replaysAOF(c.Client) {
		room = c.engine.Memory.CanAllocate
	}
	v, err = c.engine.payloads.Read(p, kinds, room)
	if room != nil && err == nil && (!c.engine.Memory.CanStore(v.Demand()) || !c.canRecord(p, v.Demand())) {
		err = store.ErrNoMemory
	}
	return v, true, cmp.Or(err, v.Loadable(c.Store))
}

// canRecord reports whether there is enough memory to propagate a payload whose value takes size bytes. A payload in
// another server's format has to be serialized again for that.
func (c *Call) canRecord(payload []byte, size int) bool {
	const copies = 4 // The intermediate form and the payload each take twice their size while they grow.
	return !c.WantsEffects() || rdb.PayloadVersion(payload).Native() || c.engine.Memory.CanAllocate(copies*size)
}

// RefuseValue returns the error reply for a payload that this server cannot represent; key is the index of the key's
// argument. In the append-only file it also aborts the load, which would otherwise lose the key.
func (c *Call) RefuseValue(key int, why *rdb.UnsupportedError) error {
	why.Key, why.DB = bytes.Clone(c.Argv[key]), c.Client.DB
	if replaysAOF(c.Client) {
		c.engine.replayRefusal = why
	}
	return Errorf("%s", why.Error())
}

// restoring is the task that parses a RESTORE payload and builds its value in a hidden database, under its final key.
type restoring struct {
	memory *reclaim.Memory
	key    KeyName
	next   func() (rdb.Value, error, bool)
	stop   func()
	hidden *reclaim.Hidden
	value  rdb.Value
	err    error
}

// Step implements waiting.Task. It ignores its budget, as the payload's parser decides how large a piece is.
func (t *restoring) Step(int) (more bool) {
	v, err, ok := t.next()
	if !ok || err != nil {
		t.err = err
		return false
	}
	switch {
	case !t.memory.CanStore(v.Demand()):
		t.err = store.ErrNoMemory
	case len(v.Elements()) > 0 && t.hidden == nil:
		t.hidden = t.memory.NewHidden()
		t.value = rdb.Built(v.Kind(), t.hidden.DB)
		_, t.err = v.Put(t.hidden.DB, t.key.Name, t.key.Hash, store.NoExpire)
	case len(v.Elements()) > 0:
		db := t.hidden.DB
		_, t.err = v.Extend(db, db.Find(t.key.Name, t.key.Hash))
	case t.hidden == nil:
		t.value = v // The value may be empty.
	}
	return t.err == nil
}

// End implements waiting.Task.
func (t *restoring) End() {
	t.stop()
	if t.hidden != nil {
		t.hidden.Drop()
	}
}
