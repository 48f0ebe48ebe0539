package sessions

import (
	"math/rand/v2"
	"slices"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/sessions/receipts"
	"valkey/server/strict/barrier"
)

// Protector lets client sessions survive a crash of the primary. It holds one server's table of receipts (records of
// which requests have run) and, on a primary, the [protection] of each session, which makes them. The engine lock
// guards it.
type Protector struct {
	Options
	table receipts.Table
	// breaks is History.Breaks as of the last checkHistory. A change means that the data no longer follows from the
	// earlier replication stream, which invalidates table.
	breaks uint64
	// backlog has the Pub/Sub messages that were published while c.table was active, for sessions that are recovered after
	// a crash.
	backlog backlog
	// local has the messages that the stream does not carry. On a primary, relay and subscribers fill it.
	local       localLog
	relay       relay
	subscribers subscribers
	// isRelayed is true if this replica's link has said what local covers.
	isRelayed bool

	// isWanted is true once any session has asked for receipts: records of which requests have run, which let it survive a
	// crash of the primary.
	isWanted bool
	// sinceMs is when a session first asked for crash protection, or when the server was promoted if that is later.
	sinceMs clock.Instant

	// The fields from leading to leftAt are used only on a primary.

	// leading is set while this server is the primary and has recorded that in c.table; see lead.
	leading state.Set
	// failingOver is Keeper.failingOver.
	failingOver state.Set
	message     receipts.Message
	// committed is how far the replication stream is committed. No session may be given a recovery point beyond it. Its
	// PrimaryTerm is 0 until some of the stream that this server has produced as primary is committed.
	committed keep.Point
	// isCurrent is true if c.committed lies in the part of the stream that this server has produced as the current
	// primary.
	isCurrent   bool
	protections map[receipts.Key]*protection
	// awaiting lists the crash-protected sessions whose next recovery point waits for its replication offset to be
	// committed.
	awaiting []*protection
	// unprotected is true if some live session may have asked for crash protection but not have it.
	unprotected bool
	expiryMs    clock.Instant
	outage      outage
	running     running

	slowRequest slowRequest
	slowCalls   slowCalls

	// leftAt is the replication offset at which the server was demoted, until it has told its replicas to drop their
	// records of which session requests have run. Otherwise it is 0.
	leftAt int64
	// scripts holds the updates of the primary's script cache that a replica has yet to pass to Scripts.Import.
	scripts [][]byte
	// long collects, on a replica, a receipts.Message that arrives in pieces. It is nil unless more pieces are expected.
	long []byte

	// recovered counts the sessions from a lost primary that continued here. unproven counts those that were closed
	// because it could not be proved which of their requests had run.
	recovered, unproven uint64
	// warningMs is the earliest time at which refuseRepeat may log its rate-limited warning again.
	warningMs clock.Instant
}

const (
	// primaryTermIDs is the number of possible random ids for a primary term. Each recovery point of a session carries
	// such an id.
	primaryTermIDs = 1 << 48
	// expiryEveryMs is the interval between scans for expired receipts (records of which session requests have run).
	expiryEveryMs = 5000
)

func (c *Protector) open(o Options) {
	*c = Protector{Options: o, leading: o.Engine.States.New(), protections: map[receipts.Key]*protection{}}
	c.relay.all, c.subscribers.all = c, c
	c.slowRequest.refusing = o.Engine.States.New()
	c.slowCalls.refusing = o.Engine.States.New()
	o.Engine.Observers.Add(observe.Observer{When: c.leading | state.Replica, Disconnected: c.disconnected})
}

func (c *Protector) disconnected(cl *session.Client) {
	switch v := protectionOf(cl); {
	case v == nil:
	case cl.Executing: // The session's script has yielded, and runs to its end without a reply.
		v.End()
	default:
		v.drop()
	}
}

func (c *Protector) isLeading() bool { return c.Engine.States.Any(c.leading) }

func (c *Protector) isStrict() bool { return c.Engine.Config.MinSyncReplicas > 0 }

func (c *Protector) barrier() *barrier.Barrier { return barrier.Of(&c.Engine.Parts) }

// canProtect reports whether a session's crash protection can start now: this server is the primary, and some of its
// own replication stream is committed.
func (c *Protector) canProtect() bool { return c.isLeading() && c.isCurrent }

// want notes that a session has asked for receipts: records of which requests have run, which let it survive a crash of
// the primary.
func (c *Protector) want() {
	if !c.isWanted {
		c.isWanted, c.sinceMs = true, c.Engine.Now()
	}
}

// step does the periodic work of the sessions' crash protection, at the end of a batch of commands. It returns when it
// must run next, or 0.
func (c *Protector) step(nowMs clock.Instant) (nextMs clock.Instant) {
	if !c.isWanted && !c.table.Active() {
		return 0
	}
	c.endTurn(nil)
	c.followSlowRequest()
	c.checkHistory()
	c.backlog.age(nowMs)
	c.local.age(nowMs)
	c.importScripts()
	switch {
	case c.Engine.States.Any(state.Replica):
		return 0
	case !c.isStrict():
		c.reset()
		return 0
	case !c.isLeading():
		// Wait until strict mode lets the server serve clients. It never lets a restarted primary, which therefore cannot
		// overwrite its replicas' records of which session requests have run.
		if !c.barrier().Serving() {
			return 0
		}
		c.lead()
		if c.Engine.Changes.Allows(change.Heartbeat) {
			c.probe()
		}
	}
	c.followCommit()
	if c.unprotected && c.isCurrent && c.barrier().Serves() {
		c.protectAll()
	}
	c.subscribers.step(nowMs)
	if nowMs >= c.expiryMs {
		c.expiryMs = nowMs + expiryEveryMs
		c.table.Expire(&c.message, int64(nowMs), func(key receipts.Key) bool { return c.protections[key] != nil })
	}
	return c.watchOutage(nowMs)
}

// checkHistory discards the records of which session requests have run if the data has changed other than by the
// replication stream, as in a full sync.
func (c *Protector) checkHistory() {
	if h := c.Engine.History; c.breaks != h.Breaks() || h.Voided() {
		c.breaks = h.Breaks()
		c.reset()
	}
}

// reset stops crash protection for every session and discards the records of which requests have run.
func (c *Protector) reset() {
	if !c.table.Active() {
		return
	}
	for _, v := range c.protections {
		v.drop()
	}
	c.message.Reset()
	if c.isLeading() {
		c.resign()
		c.sendEnd()
	}
	c.table, c.committed = receipts.Table{}, keep.Point{}
	c.followTable()
}

// lead marks in c.table, which tracks the session requests that have run, that this server has begun its time as
// primary. It then sends the table to the replicas.
func (c *Protector) lead() {
	e := c.Engine
	c.subscribers.inherit()
	c.beginPrimaryTerm()
	c.followTable()
	c.isCurrent, c.leftAt = false, 0
	c.sinceMs = e.Now()
	e.States.Set(c.leading, true)
	e.Scripts().Watch(c.sendScripts)
	for _, parts := range c.opening() {
		c.LendOutOfBand(parts...)
	}
}

func (c *Protector) beginPrimaryTerm() {
	c.table.Lead(1+rand.Uint64N(primaryTermIDs), c.Engine.History.Offset())
}

func (c *Protector) resign() {
	c.Engine.States.Set(c.leading, false)
	c.Engine.Scripts().Watch(nil)
	c.relay = relay{all: c}
}

// followTable starts or stops recording Pub/Sub messages in c.backlog. They are recorded only while c.table, which
// tracks the session requests that have run, is active.
func (c *Protector) followTable() {
	switch subs := &c.Engine.Front.PubSub; {
	case !c.table.Active():
		c.backlog, subs.Recorder = backlog{}, nil
		c.local = localLog{}
	case subs.Recorder == nil:
		c.backlog, subs.Recorder = newBacklog(c.Engine), &c.relay
	}
}

// followCommit records how far the replication stream is committed, and wakes the sessions whose next recovery point
// was waiting for that.
func (c *Protector) followCommit() {
	point, isCurrent := c.table.Point(c.barrier().Committed())
	if !isCurrent {
		return
	}
	hasGrown := point != c.committed
	c.committed, c.isCurrent = point, true
	if !hasGrown {
		return
	}
	kept := c.awaiting[:0]
	for _, v := range c.awaiting {
		if v.followCommit() {
			kept = append(kept, v)
		}
	}
	clear(c.awaiting[len(kept):])
	c.awaiting = kept
}

func (c *Protector) isCommitted(offset int64) bool { return uint64(offset) <= c.committed.Offset }

// protectAll starts crash protection for the live sessions that have asked for it but lack it, because they began, or
// lost it, at a time when the server could not provide it.
func (c *Protector) protectAll() {
	c.unprotected = false
	for cl := range c.Engine.Front.Clients.All {
		k := cl.Kept
		if k != nil && k.WaitMs > 0 && k.Phase == session.KeptLive && k.Protection == nil && len(cl.Held.Failed) == 0 {
			c.protect(cl).await(c.Engine.History.Offset())
			cl.Wake()
		}
	}
}

// promoted is called when the server has become the primary. It takes over the former primary's records of which
// session requests have run, if it has them.
func (c *Protector) promoted() {
	c.sinceMs = c.Engine.Now()
	c.checkHistory()
	c.importScripts()
	if c.table.Active() && c.isStrict() {
		c.lead()
	} else {
		c.reset()
	}
}

// Following is called just before the primary becomes a replica. Sessions with uncommitted replies are sent to the new
// primary at once, since only that server knows whether their requests took effect.
func (c *Protector) Following() {
	if !c.isLeading() {
		return
	}
	c.followCommit()
	c.barrier().Release() // Until then, this batch's keyspace events count as uncommitted.
	for _, v := range c.protections {
		if v.hasUncommitted() && !c.prefersHandOver(v.client) && !GiveUp(v.client) {
			v.End()
		}
	}
	c.Flush()
	c.resign()
	c.leftAt = c.Engine.History.Offset()
}

// prefersHandOver reports whether cl gets local messages, and can wait for a FAILOVER's target to take over at this
// offset. Any target takes it then, while one of an older release or with other settings would refuse its recovery.
func (c *Protector) prefersHandOver(cl *session.Client) bool {
	isHeld := func(h session.Hold) bool { return !c.isCommitted(h.Mark) }
	return cl.Kept.Sources != 0 && c.Engine.States.Any(c.failingOver) && !slices.ContainsFunc(cl.Held.Holds, isHeld)
}

// Release is called when a front port (proxy) has finished with the session that token identifies, so that the records
// of which of its requests have run can be dropped.
func (c *Protector) Release(token keep.RecoveryToken) {
	key := keyOf(token)
	c.subscribers.release(key)
	switch {
	case c.protections[key] != nil:
		c.protections[key].isReleased = true
	case c.isLeading() && c.table.Has(key):
		c.message.Forget(key)
	}
}

// Status returns the INFO fields on the sessions' crash protection.
func (c *Protector) Status() engine.Receipts {
	return engine.Receipts{
		Protected: len(c.protections), Sessions: c.table.Len(), Bytes: c.table.Bytes(),
		Recovered: c.recovered, Unproven: c.unproven,
	}
}
