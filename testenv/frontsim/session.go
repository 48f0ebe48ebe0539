package frontsim

import (
	"bytes"
	"fmt"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// session is a kept session on a server. Its receipts and recovery points are the real ones.
type session struct {
	stream
	arrival
	seat
	server *server
	// client is only for the checkers.
	client *connection

	isLive bool
	key    receipts.Key
	log    receipts.SessionLog
	// state says whether the session is subscribed, and sentState is the last that the front port was sent.
	state, sentState *receipts.State
	isSubscribed     bool
	taken            uint64
	// blocked is the request that waits for a job, or nil.
	blocked []byte
	// uncommitted has the replies that wait for the replicas.
	uncommitted resp.Writer
	// leaselessSince is since when the session has waited for the server to get its lease back, or 0.
	leaselessSince time.Duration

	// These say whether the session is in the server's lists busy, owed and listeners.
	isBusy, isOwed, isListed bool
}

var (
	plainState      = &receipts.State{Script: []byte("plain\n"), Sealed: []byte("plain\n")}
	subscribedState = &receipts.State{Script: []byte("subscribed\n"), Sealed: []byte("subscribed\n")}
)

// queue has the session advanced in the next batch.
func (c *session) queue() {
	if !c.isBusy {
		c.isBusy = true
		c.server.busy = append(c.server.busy, c)
	}
}

func (c *session) advance() {
	s := c.server
	switch {
	case c.isClosing:
	case !s.isPrimary:
		c.giveUp()
	case !s.hasLease() && c.hasEnded: // A client that hangs up in a pause has its requests dropped.
		c.close()
	case !s.hasLease():
		c.queue()
	case !c.isLive:
		c.admit()
	default:
		c.execute()
	}
	switch {
	case c.isLost:
		c.close()
	case c.hasEnded && !c.isOwed:
		c.closeAfterOutput()
	}
}

func (c *session) execute() {
	for c.blocked == nil {
		end := bytes.IndexByte(c.input, '\n') + 1
		if end == 0 {
			return
		}
		line := shift(&c.input, end)
		c.taken += uint64(end)
		switch verb(line[0]) {
		case verbWrite:
			c.server.findMemory()
			c.write(line)
		case verbPop:
			c.blocked = line
			c.listen()
		case verbSubscribe:
			c.subscribe()
			c.uncommitted.Raw(replyTo(line))
		}
		c.markBoundary()
	}
}

func replyTo(request []byte) []byte { return fmt.Appendf(nil, "+%d\n", numberOf(request)) }

func (c *session) write(request []byte) {
	s, shard := c.server, c.server.shard
	shard.offset++
	c.uncommitted.Raw(replyTo(request))
	c.log.Write(&s.message, &shard.table, &c.uncommitted, c.taken, shard.offset, c.state)
	r := s.w.requests[numberOf(request)]
	s.w.judgeRun(r, s)
	if s.w.shape.isCluster {
		s.w.judgeRedirection(r, c)
		s.w.judgeShard(r, s)
	}
}

func (c *session) subscribe() {
	c.isSubscribed, c.state = true, subscribedState
	c.listen()
}

func (c *session) listen() {
	if !c.isListed {
		c.isListed = true
		c.server.listeners = append(c.server.listeners, c)
	}
}

// feed gives a subscriber a message, or a blocked worker a job.
func (c *session) feed() {
	switch {
	case c.isClosing || c.hasEnded:
		return
	case c.isSubscribed:
		c.uncommitted.Raw(c.server.w.message)
	case c.link.isCutOff:
		return
	default:
		c.write(c.blocked)
		c.blocked = nil
		c.queue()
	}
	c.markBoundary()
}

// markBoundary asks for a recovery point at the next commit.
func (c *session) markBoundary() {
	s := c.server
	boundary := receipts.Boundary{
		Taken: c.taken, Flags: keep.LoggedIn, State: c.state, Waiting: c.blocked, Offset: s.shard.offset,
	}
	switch {
	case c.blocked != nil:
		boundary.Flags |= keep.Waits
	case c.isSubscribed:
		boundary.Flags |= keep.Listens
	default:
		boundary.Flags |= keep.Idle
	}
	c.log.AddBoundary(boundary, &c.uncommitted)
	if !c.isOwed {
		c.isOwed = true
		s.owed = append(s.owed, c)
	}
}

// release sends the committed replies, and the recovery point behind them.
func (c *session) release() {
	shard := c.server.shard
	if c.isClosing {
		return
	}
	c.leaselessSince = 0
	if c.uncommitted.Len() > 0 {
		c.log.Send(&c.uncommitted, keep.CarriedMax)
		c.send(keep.AppendFrame(nil, keep.KindData, c.uncommitted.Buf))
		c.uncommitted = resp.Writer{}
	}
	point, _ := shard.table.Point(shard.offset)
	if boundary, progress, isDue := c.log.RecoveryPoint(point, c.server.w.Now.Milliseconds()); isDue {
		c.report(progress, boundary.State, boundary.Waiting)
	}
	if c.hasEnded {
		c.closeAfterOutput()
	}
}

func (c *session) report(progress keep.Progress, state *receipts.State, waiting []byte) {
	var frames []byte
	if state != c.sentState {
		c.sentState = state
		frames = keep.AppendFrame(frames, keep.KindState, state.Script)
	}
	if waiting != nil {
		frames = keep.AppendFrame(frames, keep.KindWaiting, waiting)
	}
	c.send(progress.Append(frames))
}

// waitForLease refuses a request that has waited for as long as its front port allows. A subscriber has none.
func (c *session) waitForLease() {
	now := c.server.w.Now
	waits := c.isOwed || len(c.input) > 0 || c.blocked != nil
	switch {
	case !c.isLive || c.isClosing || c.isSubscribed || !waits:
	case c.leaselessSince == 0 || c.link.isCutOff:
		c.leaselessSince = now
	case now-c.leaselessSince >= time.Duration(c.terms.WaitMs)*time.Millisecond:
		c.client.wasDismissed = true
		c.closeAfterOutput()
	}
}

func (c *session) handOver() {
	if c.isLive && !c.isClosing {
		c.report(keep.Progress{Taken: c.taken, Flags: keep.LoggedIn | keep.Moved}, c.state, c.blocked)
		c.server.w.count(handedOver)
		c.client.isHandedOver = true
		c.closeAfterOutput()
	}
}

// giveUp tells the front port that only the primary can say which requests have run.
func (c *session) giveUp() {
	switch {
	case c.isClosing:
	case c.isLive:
		c.send(keep.AppendHeader(nil, keep.KindLost, 0))
		c.closeAfterOutput()
	default:
		c.refuse(keep.ErrNotPrimary)
	}
}
