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

// Coverage is the receipts of one server, be it a primary or a replica. The engine lock guards it.
type Coverage struct {
	Options
	table   receipts.Table
	breaks  uint64  // The table is right while the history has had so many.
	backlog backlog // It has the messages that were published while the table was active.

	isWanted bool          // A session has asked for receipts.
	sinceMs  clock.Instant // That first happened at this time, or the server was promoted then if that is later.

	// These are a primary's.
	leading   state.Set // The table is in the server's own tenure, and the server is still the primary.
	message   receipts.Message
	committed keep.Point // Anchors lie at or before it. Its tenure is 0 until the server's own has been committed.
	isCurrent bool       // The point is of the present tenure.
	covers    map[receipts.Key]*cover
	awaiting  []*cover // These have a mark that is not committed.
	uncovered bool     // A live session may take receipts, and have no cover.
	expiryMs  clock.Instant
	outage    outage
	running   running

	leftAt  int64    // Unless it is 0, the server was demoted at this offset and its replicas have active tables.
	scripts [][]byte // A replica has yet to import these words.
	long    []byte   // A replica has got this much of a message in pieces. It is nil unless the rest is awaited.

	recovered, unproven uint64        // See engine.Receipts.
	warningMs           clock.Instant // See warningEveryMs.
}

const (
	// tenureIDs is how many ids a tenure may have. Each anchor carries one.
	tenureIDs = 1 << 48
	// expiryEveryMs is the time between two searches for old receipts.
	expiryEveryMs = 5000
)

func (c *Coverage) open(o Options) {
	*c = Coverage{Options: o, leading: o.Engine.States.New(), covers: map[receipts.Key]*cover{}}
	o.Engine.Observers.Add(observe.Observer{When: c.leading | state.Replica, Disconnected: c.disconnected})
}

func (c *Coverage) disconnected(cl *session.Client) {
	switch v := coverOf(cl); {
	case v == nil:
	case cl.Executing: // Its script has yielded, and runs to its end without a reply.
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

// step ends a batch. It returns when it has to run next, or 0.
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
		// A restarted primary never serves, and so never replaces the tables that its replicas have kept.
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

// checkHistory resets the table once the data has changed otherwise than by the stream.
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

// lead begins the server's own tenure.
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

// followTable has messages recorded for as long as the table is active.
func (c *Coverage) followTable() {
	switch subs := &c.Engine.Front.PubSub; {
	case !c.table.Active():
		c.backlog, subs.Recorder = backlog{}, nil
	case subs.Recorder == nil:
		c.backlog, subs.Recorder = newBacklog(c.Engine), &c.backlog
	}
}

// followCommit wakes the sessions that have an anchor due.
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

// coverAll covers the sessions that began, or have lost their cover, while that was impossible.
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

// Following precedes the end of the server's time as a primary. The successor knows the outcome of what is not
// committed by now, so such sessions go to it at once.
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

// Release takes a ticket for which no front port will ask any more.
func (c *Coverage) Release(ticket keep.Ticket) {
	switch key := keyOf(ticket); {
	case c.covers[key] != nil:
		c.covers[key].isReleased = true
	case c.isLeading() && c.table.Has(key):
		c.message.Forget(key)
	}
}

// Status is INFO's.
func (c *Coverage) Status() engine.Receipts {
	return engine.Receipts{
		Covered: len(c.covers), Sessions: c.table.Len(), Bytes: c.table.Bytes(), Recovered: c.recovered, Unproven: c.unproven,
	}
}
