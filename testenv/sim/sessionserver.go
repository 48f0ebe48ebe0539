package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	primary "valkey/server/primary/core"
	"valkey/server/sessions/receipts"
)

// host models one server process's handling of kept sessions. It stands in for the I/O code around the real logic that
// records which requests have run (receipts.SessionLog and receipts.Table).
type host struct {
	k       *keptSessions
	s       *server
	process *strictProcess
	// older means that the process acts as a release without receipts.
	older     bool
	linkLevel keep.LinkLevel

	table   receipts.Table
	line    lineage
	message receipts.Message
	// published is the replication offset at which the pending message of receipts was begun.
	published int64
	feed      feed

	links    []*hostLink
	arrivals []*keptConn
	sessions []*protectedSession
}

// protectedSession is a kept session on a primary, each of whose writes gets a receipt.
type protectedSession struct {
	conn       *keptConn
	token      keep.RecoveryToken
	sessionLog receipts.SessionLog
	// limit is the most bytes of output that sessionLog keeps for replay until the front port confirms them.
	limit   uint64
	client  int
	setting int

	state, sentState *receipts.State

	input []byte
	taken uint64
	// blocked is a pop that has been taken from input and is waiting for an element, or nil.
	blocked []byte
	// moved is set if the session has made progress since its last receipts.Boundary.
	moved bool

	unsent resp.Writer
	holds  []barred
}

// barred models strict mode's reply barrier: the next bytes of output wait until offset is committed.
type barred struct {
	bytes  int
	offset int64
}

// limitedOutput is a tiny limit, in bytes, on the output kept for replay. A few sessions get it, so that they exceed
// their limit.
const limitedOutput = 8

func (h *host) hasEnded() bool { return !h.s.up || h.s.strict != h.process }

// committed is the offset up to which replies may leave.
func (h *host) committed() int64 {
	if h.s.logs && !h.s.syncsLate {
		return min(h.process.rules.Committed(), h.process.file.at.Offset)
	}
	return h.process.rules.Committed()
}

func (h *host) moment() {
	s, f := h.s, h.k.f
	h.published = s.history.Offset()
	for _, l := range h.links {
		l.read()
	}
	h.links = slices.DeleteFunc(h.links, func(l *hostLink) bool { return l.serverHasClosed })
	switch {
	case s.primary != "":
		h.arrivals = slices.DeleteFunc(h.arrivals, h.turnAway)
		if h.isFed() && len(h.feed.queue) > 0 && f.Net.both(s.addr(), s.primary) {
			h.deliver(h.k.some(len(h.feed.queue)))
		}
	case h.older || s.minSync == 0:
		h.leaveStrictMode()
		h.arrivals = slices.DeleteFunc(h.arrivals, h.turnAway)
	default:
		h.batch()
	}
	for _, l := range h.links {
		l.flush()
	}
}

// leaveStrictMode stops recording which session requests have run (receipts). Requests that have already arrived still
// run, unrecorded, and then the sessions are given up.
func (h *host) leaveStrictMode() {
	if !h.table.Active() {
		return
	}
	h.message.End()
	h.reset()
	h.publish(false)
	for _, c := range h.sessions {
		c.input = append(c.input, c.conn.up...)
		h.execute(c)
	}
	h.endSessions()
}

// endSessions reports all sessions as lost, and refuses those that are arriving.
func (h *host) endSessions() {
	for _, c := range h.sessions {
		c.conn.down = keep.AppendHeader(c.conn.down, keep.KindLost, 0)
	}
	for _, c := range h.arrivals {
		c.refuse(keep.ErrNotPrimary, noExemption)
	}
	h.sessions, h.arrivals = nil, nil
}

// batch runs one event loop iteration of a strict primary: it reads requests, executes them, sends the replicas the
// receipts (records of which requests have run), and releases the replies that are committed.
func (h *host) batch() {
	f := h.k.f
	for _, c := range h.sessions {
		h.receive(c)
	}
	h.sessions = slices.DeleteFunc(h.sessions, func(c *protectedSession) bool { return c.conn.abandoned && f.Chance(100) })
	if h.process.rules.LeaseLeft(h.s.clock()) > 0 {
		for _, c := range h.sessions {
			h.execute(c)
		}
		h.arrivals = slices.DeleteFunc(h.arrivals, h.admit)
	}
	if f.Chance(20) {
		h.table.Expire(&h.message, h.k.nowMs(), h.keeps)
	}
	if len(h.message.Bytes()) > 0 {
		h.publish(false)
	}
	for _, c := range h.sessions {
		h.release(c)
	}
}

// keeps reports whether the session with this key is still connected. The receipt table calls it only for receipts that
// are old enough to expire, so a false result means that they expire.
func (h *host) keeps(key receipts.Key) bool {
	isLive := slices.ContainsFunc(h.sessions, func(c *protectedSession) bool { return receipts.Key(c.token) == key })
	if !isLive {
		h.line.expired = max(h.line.expired, h.k.written[key])
		h.k.seen[receiptExpired]++
	}
	return isLive
}

// receive takes what has arrived from a front port.
func (h *host) receive(c *protectedSession) {
	conn := c.conn
	if conn.abandoned && !h.k.f.Chance(10) {
		return
	}
	c.input, conn.up = append(c.input, conn.up...), nil
	if !h.k.f.Chance(3) {
		return
	}
	c.sessionLog.Confirm(conn.confirmed)
	if c.sessionLog.CanForget() && h.k.f.Chance(2) {
		c.sessionLog.Forget(&h.message)
	}

}

// choose changes the session's setting, and with it the state that is handed to the next primary.
func (c *protectedSession) choose(setting int) {
	script := fmt.Appendf(nil, stateFormat, c.client, setting, -1)
	c.setting, c.state = setting, &receipts.State{Script: script, Sealed: script}
}

// reply queues output, to be released once offset is committed.
func (c *protectedSession) reply(output []byte, offset int64) {
	c.unsent.Raw(output)
	c.holds = append(c.holds, barred{len(output), offset})
}

// execute runs a session's complete requests until one has to wait.
func (h *host) execute(c *protectedSession) {
	s := h.s
	writable := s.w.Now >= s.pausedUntil && s.failover.State() == primary.NoFailover
	for {
		line := c.blocked
		if line == nil {
			line = c.input[:bytes.IndexByte(c.input, '\n')+1]
		}
		if len(line) == 0 || verb(line[0]).writes() && !writable {
			return
		}
		if c.blocked == nil {
			c.input, c.taken = c.input[len(line):], c.taken+uint64(len(line))
			c.moved = true
		}
		if last := s.last.lastRun(); verb(line[0]) == verbPop && (last == nil || last.listed == 0) {
			c.blocked = line
			return
		}
		c.blocked, c.moved = nil, true
		h.run(c, verb(line[0]), atoi(string(line[1:len(line)-1])))
	}
}

// run executes one command.
func (h *host) run(c *protectedSession, v verb, index int) {
	k, s := h.k, h.s
	if v == verbSelect {
		c.choose(index)
	}
	r := &run{number: len(k.runs), client: c.client, index: index, setting: c.setting, before: s.last.lastRun()}
	k.runs = append(k.runs, r)
	var saw int64
	if r.before != nil && v != verbSelect {
		r.listed, saw = r.before.listed, r.before.effect.end
	}
	if v == verbPush {
		r.listed++
	} else if v == verbPop {
		r.listed--
	}
	if v.writes() {
		r.effect = s.emit(s.currentSet(), k.f.Rand.IntN(keys))
		r.effect.run, saw = r, r.effect.end
	}
	if v != verbQuiet {
		c.reply(append(strconv.AppendInt(nil, int64(r.number), 10), '\n'), saw)
	}
	if v.writes() && h.table.Active() {
		c.sessionLog.Write(&h.message, &h.table, &c.unsent, c.taken, saw, c.state)
		k.written[receipts.Key(c.token)] = saw
	}
}

// release sends the session's output whose writes are committed, and a recovery point if one is due.
func (h *host) release(c *protectedSession) {
	conn, committed := c.conn, h.committed()
	if c.moved {
		boundary := receipts.Boundary{Taken: c.taken, State: c.state, Waiting: c.blocked, Offset: h.s.history.Offset()}
		if c.blocked != nil {
			boundary.Flags = keep.Waits
		}
		c.sessionLog.AddBoundary(boundary, &c.unsent)
		c.moved = false
	}
	n := 0
	for len(c.holds) > 0 && committed > 0 && c.holds[0].offset <= committed {
		n, c.holds = n+c.holds[0].bytes, c.holds[1:]
	}
	if n > 0 {
		released := resp.Writer{Buf: c.unsent.Buf[:n]}
		c.unsent.Buf = c.unsent.Buf[n:]
		c.sessionLog.Send(&released, c.limit)
		conn.down = keep.AppendFrame(conn.down, keep.KindData, released.Buf)
	}
	if point, ok := h.table.Point(committed); ok {
		if boundary, progress, due := c.sessionLog.RecoveryPoint(point, h.k.nowMs()); due {
			h.reportProgress(c, progress, boundary)
		}
	}
}

// reportProgress sends a progress report to the front port. Ahead of it go the session's state at that point
// (boundary.State), if it has changed, and the blocked request, if there is one.
func (h *host) reportProgress(c *protectedSession, progress keep.Progress, boundary receipts.Boundary) {
	conn := c.conn
	if boundary.State != c.sentState {
		c.sentState = boundary.State
		conn.down = keep.AppendFrame(conn.down, keep.KindState, boundary.State.Script)
	}
	if boundary.Waiting != nil {
		conn.down = keep.AppendFrame(conn.down, keep.KindWaiting, boundary.Waiting)
	}
	conn.down = progress.Append(conn.down)
	conn.client.footings[recoveryPointID{c.token, progress.Point, progress.Taken, progress.Output}] = footing{
		primaryTerm: h.line.primaryTerms[len(h.line.primaryTerms)-1].id,
		committed:   h.s.last.upTo(min(h.committed(), boundary.Offset)),
		limited:     c.limit == limitedOutput,
	}
}

// demoted is called just before s becomes a replica. It hands over the sessions that have nothing uncommitted, and
// reports the others as lost.
func (k *keptSessions) demoted(s *server) {
	if k == nil {
		return
	}
	h := k.host(s)
	for _, c := range h.sessions {
		if len(c.holds) > 0 || c.sessionLog.Mark() > h.committed() {
			k.seen[sessionGivenUp]++
			continue
		}
		c.sessionLog.DropBoundaries()
		c.state = &receipts.State{Script: fmt.Appendf(nil, stateFormat, c.client, c.setting, len(k.handOvers))}
		k.handOvers = append(k.handOvers, s.last.upTo(h.committed()))
		h.reportProgress(c, keep.Progress{Taken: c.taken, Flags: keep.Moved},
			receipts.Boundary{State: c.state, Waiting: c.blocked, Offset: s.history.Offset()})
	}
	h.endSessions()
}
