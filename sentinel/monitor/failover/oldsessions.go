package failover

import (
	"strconv"
	"time"

	"valkey/protocol/keep"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// The old server of a move keeps no sessions, so its front ports do (frontport/core/adapter). This file has what they
// need from a switchover.

const (
	// holdWait is the time for the replies to the front ports' last requests. holdMax ends the wait for a front port
	// that does not confirm the hold, since the clients of the others are waiting.
	holdWait = 200 * time.Millisecond
	holdMax  = time.Second
	// separationMax ends the wait for an old server to obey awaitsSubscribers.
	separationMax = time.Second
	// unannouncedPauseMax ends the pause of an old server whose promotion no driver announces.
	unannouncedPauseMax = 3 * time.Second
	// carriedFor outlasts a switchover, so that a pause which was announced is kept even if the front ports fall silent.
	carriedFor = 30 * time.Second
)

func keepsNoSessions(s *observe.Server) bool { return s.IsOld() && !s.KnowsEpochs }

// Holds reports whether such a server is to hand over, and its successor is not announced yet.
func Holds(f *observe.Fleet) bool {
	fo := f.Failover()
	return fo != nil && fo.State == ledger.Promoting && fo.Way == ledger.Switchover && keepsNoSessions(f.Primary)
}

// Held records that the front ports have confirmed the hold or the pause.
func (d *Driver) Held() {
	f := d.Judge.Fleet
	if d.hasNotice() && d.state.heldAt == 0 {
		d.state.heldAt = f.Now
		f.Timer.Touch()
	}
}

// Carried records that a front port would carry its sessions to an old server.
func (d *Driver) Carried() { d.carriedUntil = d.Judge.Fleet.Now + carriedFor }

// Pauses reports whether this sentinel hands over to an old server that has to wait for the front ports' subscribers.
// Without such a front port, the pause would only delay the writers.
func (d *Driver) Pauses() bool {
	f, fo := d.Judge.Fleet, d.Driving()
	if fo == nil || fo.Way != ledger.Switchover || f.Now >= d.carriedUntil {
		return false
	}
	for s := range f.Servers {
		if f.Same(s.Addr, fo.Candidate) && keepsNoSessions(s) {
			return true
		}
	}
	return false
}

// hasNotice reports whether the switchover waits for the front ports to confirm a hold or a pause.
func (d *Driver) hasNotice() bool { return Holds(d.Judge.Fleet) || d.Pauses() }

// awaitsHold reports whether that is unconfirmed, or their last requests before a hold may still be unanswered. The
// primary would hold a write among those, and nothing could then prove that it has not run.
func (d *Driver) awaitsHold() bool {
	f, end := d.Judge.Fleet, d.state.since+holdMax
	switch {
	case d.state.heldAt == 0:
	case Holds(f):
		end = d.state.heldAt + holdWait
	default:
		return false
	}
	return d.hasNotice() && d.state.sentAt == 0 && !f.Timer.Due(end)
}

// awaitsSubscribers separates the subscribers' messages of the two primaries, before anybody learns of the new one. It
// reports whether that is still under way.
//
// An old server that has stepped down would pass its successor's messages on, which a subscriber gets again when it
// moves. One that has taken over keeps no messages for subscribers that arrive late.
func (d *Driver) awaitsSubscribers(fo *ledger.Failover, candidate *observe.Server) bool {
	f := d.Judge.Fleet
	old, command := f.Primary, []string{"CLIENT", "KILL", "TYPE", "pubsub"}
	if d.Pauses() {
		old, command = candidate, pause(unannouncedPauseMax)
	}
	if fo.Way != ledger.Switchover || !keepsNoSessions(old) || !old.Up() || d.state.isSeparated {
		return false
	}
	if d.state.separatesSince == 0 {
		d.state.separatesSince = f.Now
		if old == candidate { // Saving its role holds it up, which must be over when the subscribers come.
			old.Order(nil, command)
			command = []string{"CONFIG", "REWRITE"}
		}
		old.Order(func(string) {
			if d.stillAt(fo) {
				d.state.isSeparated = true
				f.Timer.Touch()
			}
		}, command)
	}
	return !f.Timer.Due(d.state.separatesSince + separationMax)
}

// welcome ends the switchover to an old server once that is announced. Its clients are the sessions that have just
// arrived, so none is disconnected. A pause cannot be shortened, only replaced.
func (d *Driver) welcome(old *observe.Server) {
	if !d.Pauses() { // A front port that does not reach this sentinel may still bring sessions.
		old.Order(nil, []string{"MULTI"}, []string{"CONFIG", "REWRITE"}, []string{"CLIENT", "UNPAUSE"}, []string{"EXEC"})
		return
	}
	old.Order(nil, []string{"MULTI"}, []string{"CLIENT", "UNPAUSE"}, pause(keep.OldPause), []string{"EXEC"})
}

func pause(d time.Duration) []string {
	return []string{"CLIENT", "PAUSE", strconv.FormatInt(d.Milliseconds(), 10), "WRITE"}
}
