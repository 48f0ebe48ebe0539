package engine

import (
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/store"
)

// isExpired reports whether an expiry (Unix ms) lies in the past of the current command.
func (e *Engine) isExpired(at int64) bool { return e.NowMs() > at }

// Expired reports whether the time of an entry has passed.
func (e *Engine) Expired(en store.Entry) bool {
	at := en.ExpireAt()
	return at >= 0 && e.isExpired(at)
}

// Hidden reports whether an entry is not there for this client, as its time has passed. The source of an import sees
// it, and so does the primary of a replica, which alone decides when a key has gone.
func (c *Call) Hidden(en store.Entry) bool { return c.Expired(en) && !c.SeesExpired() }

// SeesExpired reports whether what has expired is still there for this client.
func (c *Call) SeesExpired() bool {
	return c.Client.Obeyed || c.Config.ImportMode && c.Client.ImportSource
}

// expired deletes a key that is hidden. While expiry is held, commands that only read leave it where it is; one that
// writes must never take its place for free.
func (c *Call) expired(db int, k KeyName) {
	if c.Cmd.Flags.Has(command.Write) || !c.ExpiryHeld() {
		c.deleteExpired(db, k.Name, k.Hash)
	}
}

// ExpiryHeld reports whether reading leaves expired keys where they are: during an import, a pause or loading, and on a
// replica.
func (e *Engine) ExpiryHeld() bool {
	return e.Config.ImportMode || e.Gated(GateReplica|GateLoading) || e.paused(PauseExpire)
}

// deleteExpired removes a key whose time has passed and tells everyone.
func (e *Engine) deleteExpired(db int, name []byte, hash uint64) {
	e.Store.DB(db).Unlink(name, hash)
	e.Stats.ExpiredKeys++
	e.deleted(db, name, configs.NotifyExpired, "expired", e.Config.LazyfreeLazyExpire)
}

// Past reports whether a deadline (Unix ms) that a client gives is over already: the key is deleted then instead of
// being given one. During an import and on a replica it is given all the same, as its source will delete it.
func (c *Call) Past(at int64) bool {
	imports := c.Config.ImportMode || c.Client.SlotLink == session.SlotImport
	return at <= c.NowMs() && !imports && !c.Gated(GateReplica|GateLoading)
}

// deleted tells everyone about a key that went without a client's asking. The name must outlive the entry.
func (e *Engine) deleted(db int, name []byte, class configs.NotifyFlags, event string, lazy bool) {
	e.settle()
	e.signal(db, name, nil)
	if e.Config.NotifyKeyspaceEvents&class != 0 {
		e.notify(class, event, name, db)
	}
	e.effect(ToAll, db, [][]byte{Deletion(lazy), name})
}

// Deletion is the command that removes a key elsewhere as it was removed here.
func Deletion(lazy bool) []byte {
	if lazy {
		return wordUnlink
	}
	return wordDel
}

var wordDel, wordUnlink = []byte("DEL"), []byte("UNLINK")

// expireState is the active expiry's pace.
type expireState struct {
	active bool  // DEBUG SET-ACTIVE-EXPIRE
	fastNs int64 // monotonic start of the last fast cycle
	dirty  int64 // Engine.Dirty at that time

	ownBehind   bool   // the last look at a replica's own deadlines ran out of time
	fieldsFirst bool   // in the last cycle
	name        []byte // of the key at hand
	fields      []byte // names of its fields, one behind the other, and where each ends
	ends        []int
}

// SetActiveExpire switches the background expiry on or off; lazy expiry stays.
func (e *Engine) SetActiveExpire(on bool) { e.expiry.active = on }

// ActiveExpire reports whether background expiry is on.
func (e *Engine) ActiveExpire() bool { return e.expiry.active }

// The shares of time that active expiry may take at effort 1, as Valkey's: the slow cycle a percentage of the time
// between two ticks, the fast one, after a batch, a fixed slice and no more often than twice its length. Each step
// of effort adds to both.
const (
	expireSlowPercent       = 25
	expireSlowPercentEffort = 2
	expireFastSlice         = time.Millisecond
	expireFastSliceEffort   = 250 * time.Microsecond
)

// expireSlow is the cycle of a tick.
func (e *Engine) expireSlow(tick time.Duration) {
	effort := time.Duration(e.Config.ActiveExpireEffort - 1)
	e.expireCycle(false, tick*(expireSlowPercent+expireSlowPercentEffort*effort)/100)
}

// expireFast is the cycle after a batch: it does something only if the slow one could not keep up. After a long batch
// that has written it may take as long as the batch, which can have set that many deadlines.
func (e *Engine) expireFast() {
	slice := expireFastSlice + expireFastSliceEffort*time.Duration(e.Config.ActiveExpireEffort-1)
	if e.LastNs-e.expiry.fastNs < 2*int64(slice) {
		return
	}
	if e.Dirty != e.expiry.dirty {
		slice = max(slice, time.Duration(e.LastNs-e.BatchNs))
	}
	e.expiry.fastNs, e.expiry.dirty = e.LastNs, e.Dirty
	e.expireCycle(true, slice)
}

// expireCycle deletes expired keys, and fields of hashes, for at most a budget. Which come first alternates.
func (e *Engine) expireCycle(fast bool, budget time.Duration) {
	if !e.expiry.active {
		return
	}
	start := e.Monotonic()
	limit := start + int64(budget)
	if len(e.own) > 0 && (!fast || e.expiry.ownBehind) && !e.paused(PauseExpire) {
		e.expiry.ownBehind = e.expireOwn(limit)
	}
	if e.ExpiryHeld() {
		return
	}
	sampled := 0
	e.expiry.fieldsFirst = !e.expiry.fieldsFirst
	for _, fields := range [2]bool{e.expiry.fieldsFirst, !e.expiry.fieldsFirst} {
		c := store.ExpireCycle{
			Fast: fast, Effort: int(e.Config.ActiveExpireEffort),
			Overtime: func() bool { return e.Monotonic() > limit },
			Expired: func(db *store.DB, en store.Entry) {
				e.expiry.name = append(e.expiry.name[:0], en.Key()...)
				e.deleteExpired(db.ID(), e.expiry.name, e.Store.Hash(e.expiry.name))
				e.expiry.name = session.Emptied(e.expiry.name)
			},
		}
		if fields {
			c.Sweep = e.sweepFields
		}
		res := e.Store.ActiveExpire(e.NowMs(), c)
		sampled += res.Sampled
		if res.Overtime {
			e.Stats.ExpiredTimeCapped++
		}
	}
	if sampled == 0 {
		return
	}
	took := e.Monotonic() - start
	e.Stats.ExpireCycleCPUNs += took
	e.LatencyEvent("expire-cycle", time.Duration(took))
}

// expireFieldsPerKey is how many fields of a hash a visit removes for each key that a round looks at.
const expireFieldsPerKey = 4

// sweepFields removes fields of a hash whose time has passed, and the hash with its last one.
func (e *Engine) sweepFields(db *store.DB, en store.Entry) (some, more bool) {
	x := &e.expiry
	x.name = append(x.name[:0], en.Key()...)
	x.fields, x.ends = x.fields[:0], x.ends[:0]
	limit := store.ExpireRoundKeys(int(e.Config.ActiveExpireEffort)) * expireFieldsPerKey
	en, more = db.Sweep(en, e.NowMs(), limit, func(name []byte) {
		x.fields = append(x.fields, name...)
		x.ends = append(x.ends, len(x.fields))
	})
	e.settle()
	if len(x.ends) == 0 {
		return false, more
	}
	e.Stats.ExpiredFields += uint64(len(x.ends))
	if e.WantsEffects() {
		e.pending.held = true
		e.effect(ToAll, db.ID(), x.deletion())
		if !en.Exists() {
			e.effect(ToAll, db.ID(), [][]byte{Deletion(e.Config.LazyfreeLazyExpire), x.name})
		}
		e.pending.held = false
		e.handOver(false)
	}
	e.signal(db.ID(), x.name, nil)
	if e.Config.NotifyKeyspaceEvents&configs.NotifyHash != 0 {
		e.notify(configs.NotifyHash, "hexpired", x.name, db.ID())
	}
	if !en.Exists() && e.Config.NotifyKeyspaceEvents&configs.NotifyGeneric != 0 {
		e.notify(configs.NotifyGeneric, "del", x.name, db.ID())
	}
	x.name, x.fields = session.Emptied(x.name), session.Emptied(x.fields)
	return true, more
}

// deletion is the HDEL of the fields that were removed.
func (x *expireState) deletion() [][]byte {
	argv, from := make([][]byte, 0, len(x.ends)+2), 0
	argv = append(argv, wordHDel, x.name)
	for _, end := range x.ends {
		argv = append(argv, x.fields[from:end])
		from = end
	}
	return argv
}

var wordHDel = []byte("HDEL")
