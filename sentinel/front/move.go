package front

import (
	"io"

	"valkey/frontend/keep"
	"valkey/internal/bytequeue"
)

// reroute follows the end of a route.
func (s *session) reroute() {
	switch {
	case s.search != nil:
		s.endTry()
		s.search.pause, s.search.trouble = dialPause, nil
		s.seek()
	case s.phase == live && s.farewell == nil:
		s.farewell = &farewell{began: s.loop.now}
		s.loop.keepTime(s)
	}
	s.settle()
}

// serverClosed is told that the server has ended this session on purpose.
func (s *session) serverClosed() {
	if s.phase == greeting {
		s.serverLost(io.EOF)
		return
	}
	s.finish()
	s.settle()
}

// serverLost is told that the carrier has failed.
func (s *session) serverLost(why error) {
	if s.phase == greeting {
		s.fail(why)
	} else {
		s.move()
	}
	s.settle()
}

// move leaves a live session's server, and looks for the next if the session can continue.
func (s *session) move() {
	point, isStale := s.frames.Checkpoint, s.farewell != nil
	untaken, handedOver := s.sent-point.Taken, point.Flags.Has(keep.Moved)
	isIdle := point.Flags.Has(keep.Idle) && untaken == 0
	switch {
	case s.endIsSent && !handedOver:
		s.finish()
		return
	case untaken > uint64(s.requests.Retained()) || !handedOver && !isIdle:
		s.loop.keeper.port.stats.closed.Add(1)
		s.finish()
		return
	}
	s.leaveServer()
	s.rewind()
	s.phase, s.search = resting, &search{pause: dialPause}
	s.loop.keeper.port.stats.detached.Add(1)
	if point.Flags.Has(keep.Moved|keep.Caches) || s.isBusy() {
		s.search.waitsSince = s.loop.now
	}
	if handedOver && !isStale { // The sentinels are about to name the successor.
		s.search.due = s.loop.now + askPeriod
		s.loop.keepTime(s)
	} else {
		s.seek()
	}
}

func (s *session) leaveServer() {
	if s.carrier != nil {
		s.carrier.leave()
	}
	s.carrier, s.farewell = nil, nil
}

// rewind makes all that the next server has to get unread: the command that was waiting, and what was not taken.
func (s *session) rewind() {
	s.sent, s.endIsSent = 0, false
	s.requests.Rewind()
	if len(s.frames.Waiting) == 0 {
		return
	}
	var all bytequeue.Queue
	blocks := &s.loop.blocks
	all.Push(blocks, s.frames.Waiting)
	for b := s.requests.Peek(); len(b) > 0; b = s.requests.Peek() {
		all.Push(blocks, b)
		s.requests.Advance(len(b))
		s.requests.Retain(blocks, 0)
	}
	s.requests, s.frames.Waiting = all, nil
}
