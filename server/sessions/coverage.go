package sessions

import (
	"math/rand/v2"

	"valkey/frontend/keep"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/sessions/receipts"
	"valkey/server/strict/barrier"
)

// Coverage holds one server's table of receipts and, on a primary, the covers of its sessions. The engine lock guards
// it.
type Coverage struct {
	Options
	table receipts.Table
	// breaks is History.Breaks when the table was last checked. If that count changes, the table is no longer valid.
	breaks uint64
	// backlog has the Pub/Sub messages that were published while the table was active.
	backlog backlog

	// isWanted is true once any session has asked for receipts.
	isWanted bool
	// sinceMs is when a session first asked for receipts, or when the server was promoted if that is later.
	sinceMs clock.Instant

	// The fields from leading to leftAt are used only on a primary.

	// leading is set while this server is the primary and has begun its own tenure in the table.
	leading state.Set
	message receipts.Message
	// committed is the committed point of the stream, beyond which no anchor may lie. Its Tenure is 0 until a part of this
	// server's tenure has been committed.
	committed keep.Point
	// isCurrent is true if committed belongs to the current tenure.
	isCurrent bool
	covers    map[receipts.Key]*cover
	// awaiting lists the covers whose next anchor waits for an offset that is not committed yet.
	awaiting []*cover
	// uncovered is true if some live session may have asked for receipts but have no cover.
	uncovered bool
	expiryMs  clock.Instant
	outage    outage
	running   running

	// leftAt is the offset at which the server was demoted, until it has told its replicas to end their tables. Otherwise
	// it is 0.
	leftAt int64
	// scripts holds the arguments that a replica has yet to pass to Scripts.Import.
	scripts [][]byte
	// long collects the pieces of a long message on a replica. It is nil unless more pieces are expected.
	long []byte

	// recovered and unproven count the sessions from a lost primary that continued, and that were closed for lack of
	// proof.
	recovered, unproven uint64
	// warningMs is the earliest time for refuseRepeat's next log line.
	warningMs clock.Instant
}

const (
	// tenureIDs is the number of possible random ids for a tenure. Each anchor carries such an id.
	tenureIDs = 1 << 48
	// expiryEveryMs is the interval between scans for expired receipts.
	expiryEveryMs = 5000
)

func (c *Coverage) open(o Options) {
	*c = Coverage{Options: o, leading: o.Engine.States.New(), covers: map[receipts.Key]*cover{}}
	o.Engine.Observers.Add(observe.Observer{When: c.leading | state.Replica, Disconnected: c.disconnected})
}

func (c *Coverage) disconnected(cl *session.Client) {
	switch v := coverOf(cl); {
	case v == nil:
	case cl.Executing: // The session's script has yielded, and runs to its end without a reply.
		v.End()
	default:
		v.drop()
	}
}

func (c *Coverage) isLeading() bool { return c.Engine.States.Any(c.leading) }

func (c *Coverage) isStrict() bool { return c.Engine.Config.MinSyncReplicas > 0 }

func (c *Coverage) barrier() *barrier.Barrier { return barrier.Of(&c.Engine.Parts) }

// canCover reports whether a session can get its first anchor now.
func (c *Coverage) canCover() bool { return c.isLeading() && c.isCurrent }

// want notes that a session has asked for receipts.
func (c *Coverage) want() {
	if !c.isWanted {
		c.isWanted, c.sinceMs = true, c.Engine.Now()
	}
}

// step runs at the end of a batch. It returns when it must run next, or 0.
func (c *Coverage) step(nowMs clock.Instant) (nextMs clock.Instant) {
	if !c.isWanted && !c.table.Active() {
		return 0
	}
	c.endTurn(nil)
	c.checkHistory()
	c.backlog.age(nowMs)
	c.importScripts()
	switch {
	case c.Engine.States.Any(state.Replica):
		return 0
	case !c.isStrict():
		c.reset()
		return 0
	case !c.isLeading():
		// Wait until the server serves. A restarted primary never does, and so never overwrites its replicas' tables.
		if !c.barrier().Serving() {
			return 0
		}
		c.lead()
		if c.Engine.Changes.Allows(change.Heartbeat) {
			c.probe()
		}
	}
	c.followCommit()
	if c.uncovered && c.isCurrent && c.barrier().Serves() {
		c.coverAll()
	}
	if nowMs >= c.expiryMs {
		c.expiryMs = nowMs + expiryEveryMs
		c.table.Expire(&c.message, int64(nowMs), func(key receipts.Key) bool { return c.covers[key] != nil })
	}
	return c.watchOutage(nowMs)
}

// checkHistory resets the table if the data has changed other than by the replication stream, as in a full sync.
func (c *Coverage) checkHistory() {
	if h := c.Engine.History; c.breaks != h.Breaks() || h.Voided() {
		c.breaks = h.Breaks()
		c.reset()
	}
}

// reset ends all covers, and empties the table.
func (c *Coverage) reset() {
	if !c.table.Active() {
		return
	}
	for _, v := range c.covers {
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

// lead begins this primary's tenure in the table, and sends the table to the replicas.
func (c *Coverage) lead() {
	e := c.Engine
	c.beginTenure()
	c.followTable()
	c.isCurrent, c.leftAt = false, 0
	c.sinceMs = e.Now()
	e.States.Set(c.leading, true)
	e.Scripts().Watch(c.sendScripts)
	for _, parts := range c.opening() {
		c.SendAside(parts...)
	}
}

func (c *Coverage) beginTenure() { c.table.Lead(1+rand.Uint64N(tenureIDs), c.Engine.History.Offset()) }

func (c *Coverage) resign() {
	c.Engine.States.Set(c.leading, false)
	c.Engine.Scripts().Watch(nil)
}

// followTable starts or stops recording Pub/Sub messages in the backlog, according to whether the table is active.
func (c *Coverage) followTable() {
	switch subs := &c.Engine.Front.PubSub; {
	case !c.table.Active():
		c.backlog, subs.Recorder = backlog{}, nil
	case subs.Recorder == nil:
		c.backlog, subs.Recorder = newBacklog(c.Engine), &c.backlog
	}
}

// followCommit updates the committed point, and wakes the sessions that have an anchor due.
func (c *Coverage) followCommit() {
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

func (c *Coverage) isCommitted(offset int64) bool { return uint64(offset) <= c.committed.Offset }

// coverAll covers the live sessions that have asked for receipts but have no cover, because they began or lost it while
// the server could not give one.
func (c *Coverage) coverAll() {
	c.uncovered = false
	for cl := range c.Engine.Front.Clients.All {
		k := cl.Kept
		if k != nil && k.WaitMs > 0 && k.Phase == session.KeptLive && k.Cover == nil && len(cl.Held.Failed) == 0 {
			c.cover(cl).await(c.Engine.History.Offset())
			cl.Wake()
		}
	}
}

// promoted continues the table of the former primary, if the server has one.
func (c *Coverage) promoted() {
	c.sinceMs = c.Engine.Now()
	c.checkHistory()
	c.importScripts()
	if c.table.Active() && c.isStrict() {
		c.lead()
	} else {
		c.reset()
	}
}

// Following is called just before the primary becomes a replica. Sessions with uncommitted replies are sent to the
// successor at once, since only it knows their outcome.
func (c *Coverage) Following() {
	if !c.isLeading() {
		return
	}
	c.followCommit()
	for _, v := range c.covers {
		if v.hasUncommitted() && !GiveUp(v.client) {
			v.End()
		}
	}
	c.Flush()
	c.resign()
	c.leftAt = c.Engine.History.Offset()
}

// Release is called when a front port has finished with the session that has this ticket, so its receipts can be
// dropped.
func (c *Coverage) Release(ticket keep.Ticket) {
	switch key := keyOf(ticket); {
	case c.covers[key] != nil:
		c.covers[key].isReleased = true
	case c.isLeading() && c.table.Has(key):
		c.message.Forget(key)
	}
}

// Status returns the fields on receipts for INFO.
func (c *Coverage) Status() engine.Receipts {
	return engine.Receipts{
		Covered: len(c.covers), Sessions: c.table.Len(), Bytes: c.table.Bytes(), Recovered: c.recovered, Unproven: c.unproven,
	}
}
