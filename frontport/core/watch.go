package core

import (
	"cmp"
	"slices"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// watch finds out whether a link is dead. Silence alone does not show that, since a busy server is silent too, and so
// is a network that will return. So a silent link gets a spare: a new link to the same event loop of the server. A loop
// that answers the spare would have answered the link too, and only then does the spare take its place.
type watch struct {
	link *Link
	// name is the link's mux.Ping.Name. It is 0 until the link is connected, and if its server knows no pings.
	name uint64
	// heardAt is when bytes have last arrived, or else when the link was dialed.
	heardAt time.Duration
	// unheard is how long the server had received nothing, according to its last pong.
	unheard     time.Duration
	firstPongAt time.Duration
	pongs       int
	// pads is set if the first ping is to be padded.
	pads bool
	// servesSince is when the link was connected, or when it has stopped being a spare.
	servesSince time.Duration
	// lostAt is since when TCP has had no acknowledgement. It is 0 until that has lasted for outageMin.
	lostAt time.Duration

	spare *Link
	// answeredAt is since when spares have been answered in this silence, or 0.
	answeredAt time.Duration
	// hasOutage is set once a spare has gone unanswered in this silence.
	hasOutage bool
	// isSpare is set while the link is another's spare.
	isSpare bool
	// isFormer is set once the link's server is no longer the primary.
	isFormer bool
	// isReplaced is set once the link's streams have begun to migrate.
	isReplaced bool
}

func (w *watch) connected(name uint64) {
	w.heardAt, w.servesSince = w.link.pool.Now, w.link.pool.Now
	if w.link.level >= keep.Pings {
		w.name = name
	} else {
		w.firstPongAt = w.heardAt // The answer to the greeting is the only one that will come.
	}
}

func (w *watch) ping() {
	k, t := w.link, &w.link.pool.Timeouts
	if w.name == 0 || k.isClosed || k.socket.Unsent() > 0 || w.isUnreachable() {
		return
	}
	ping := mux.Ping{Name: w.name, Period: t.pingPeriod(), Unreachable: outageMin}
	if k.level < keep.Migration { // That server would end the link.
		ping.Unreachable = outageMax
	}
	if k.pool.Now-k.usedAt >= trimAfter {
		k.outbox.Trim()
	}
	if w.pads {
		k.outbox.Pad(ping)
	} else {
		k.outbox.Ping(ping)
	}
	w.pads = false
	k.pool.links.queue(k)
}

func (w *watch) hear() {
	w.heardAt = w.link.pool.Now
	if !w.isFormer && !w.isUnreachable() {
		w.link.pool.HeardAt = w.heardAt
	}
	if w.isUnreachable() {
		w.askKernel()
	}
}

func (w *watch) takePong(f *mux.Frame) {
	w.unheard = f.Silence()
	w.pongs++
	w.firstPongAt = cmp.Or(w.firstPongAt, w.link.pool.Now)
}

// silence returns for how long one direction of the link has carried nothing, although it should have.
func (w *watch) silence() time.Duration {
	k := w.link
	unacknowledged := k.pool.Now - cmp.Or(w.lostAt, k.pool.Now)
	if lacksPings := k.socket != nil && w.name == 0; lacksPings {
		return unacknowledged
	}
	// The server could hear nothing while this front port was stalled.
	unheard := max(w.unheard-k.pool.watcher.stall, 0)
	return max(k.pool.Now-w.heardAt+unheard, unacknowledged)
}

// isSuspect reports whether the link needs a spare.
func (w *watch) isSuspect() bool {
	return !w.isSpare && !w.isFormer && w.silence() >= w.link.pool.Timeouts.suspicion()
}

func (w *watch) isUnreachable() bool { return w.lostAt != 0 }

func (w *watch) isLongCutOff() bool {
	return w.isUnreachable() && w.silence() >= w.link.pool.Timeouts.Linger
}

func (w *watch) isHealthy() bool {
	return w.firstPongAt != 0 && !w.link.isClosed && !w.isReplaced && !w.isSuspect()
}

// hasAnsweredSpare reports whether there is a way to the server beside the link.
func (w *watch) hasAnsweredSpare() bool {
	spare := w.spare
	return spare != nil && spare.socket != nil && !spare.isClosed && spare.watch.silence() < outageMin
}

// isSettled reports whether the link has worked for settleAfter before any present silence.
func (w *watch) isSettled() bool {
	return w.firstPongAt != 0 && w.link.pool.Now-w.silence()-w.servesSince >= settleAfter
}

// isOver reports whether there is nothing left to watch.
func (w *watch) isOver() bool { return w.isReplaced || w.link.isClosed }

// askKernel finds out whether the link is cut off: its packets get no acknowledgement. That needs no spare, since the
// kernel of a busy server acknowledges.
func (w *watch) askKernel() {
	k := w.link
	if k.socket == nil || k.isClosed {
		return
	}
	silence, _ := k.socket.Unacknowledged()
	if w.silence() >= outageMin && k.socket.CannotSend() {
		silence = max(silence, w.silence())
	}
	switch {
	case w.isUnreachable() == (silence >= outageMin):
	case w.isUnreachable():
		w.lostAt = 0
		for _, t := range k.orderedStreams() {
			t.session.advance()
		}
	default:
		w.lostAt = max(k.pool.Now-silence, 1)
	}
}

// tellSessions passes a long silence on to the link's sessions. To them, a primary that does not serve is silent too.
func (w *watch) tellSessions() {
	k := w.link
	// New sessions stay for as long as they would be served if they sent and closed, since a failed dial ends that.
	if w.isLongCutOff() {
		k.pool.links.avoid(k)
		k.loseStreams(errUnreachable, func(t *stream) bool { return t.session.phase == greeting })
	}
	if silence := max(w.silence(), k.pool.Unavailable); silence >= outageMin {
		for _, t := range k.orderedStreams() {
			t.session.endure(silence, w.isUnreachable())
		}
	}
}

// judge dials, discards or promotes the spare.
func (w *watch) judge() {
	switch k := w.link; {
	case w.isOver() || !w.isSuspect():
		w.answeredAt, w.hasOutage = 0, false
		w.discardSpare()
	case w.spare == nil || w.spareHasFailed():
		w.dialSpare()
	case w.spare.socket == nil || w.spare.isClosed:
	case k.socket == nil: // No session has anything to lose.
		w.promoteSpare(false)
	case w.spare.watch.firstPongAt != 0:
		w.answeredAt = cmp.Or(w.answeredAt, w.spare.watch.firstPongAt)
		if w.isProvenDead() && !w.awaitsRepetition() {
			k.pool.shell.Count(DeadLinks, 1)
			k.pool.links.refute(k)
			w.promoteSpare((k.hasSmallPackets || k.wasCandidate) && !w.isSettled())
		}
	}
}

// dialSpare asks for small packets, since the path may drop full-sized ones. Those are tried on a candidate, where no
// session depends on them. Streams that cannot migrate would never return to them, so theirs must fail twice.
func (w *watch) dialSpare() {
	if w.spare != nil && w.spare.watch.firstPongAt == 0 {
		w.answeredAt, w.hasOutage = 0, true
	}
	w.discardSpare()
	k := w.link
	isSmall := k.level >= keep.Migration || !w.isSettled()
	w.spare = k.pool.links.dial(Dial{From: k.key.entry, Number: k.key.number, IsSpare: true, SmallPackets: isSmall})
}

// spareHasFailed reports whether it is time for another spare. Those that get no answer become rarer, since they pile
// up at a busy server.
func (w *watch) spareHasFailed() bool {
	p := w.link.pool
	patience := max(p.Timeouts.Link, min(w.silence()/3, spareWaitMax))
	if w.spare.isClosed {
		patience = min(p.Timeouts.suspicion(), sparePauseMax)
	}
	return p.Now-w.spare.watch.heardAt >= patience
}

// isProvenDead reports whether the server has kept answering the spare while the link stayed silent. One answer is not
// enough: the link's own may be just behind it.
func (w *watch) isProvenDead() bool {
	t := &w.link.pool.Timeouts
	return w.silence() >= t.Link && (w.name == 0 || w.spare.watch.heardAt-w.answeredAt >= t.pingPeriod()/2)
}

// awaitsRepetition reports whether a link whose streams cannot migrate is still worth keeping. After an outage, TCP may
// take as long again to repeat a packet. The sessions that can do without the link do not wait for that.
func (w *watch) awaitsRepetition() bool {
	k := w.link
	outage := w.silence() - (k.pool.Now - w.answeredAt)
	pause := min(outage, repeatPauseMax) * 5 / 4 // The kernel's long timers are coarse.
	if k.level >= keep.Migration || k.pool.Now-w.answeredAt >= pause {
		return false
	}
	needsLink := func(t *stream) bool {
		s := t.session // The server has a subscriber's messages only for a short time, unless they wait on this link.
		return s.phase == live && (!s.isRecoverable() || w.hasOutage && s.frames.Progress.Flags.Has(keep.Listens))
	}
	if !slices.ContainsFunc(k.orderedStreams(), needsLink) {
		return false
	}
	if w.hasOutage {
		k.pool.links.avoid(k)
		k.loseStreams(errReplaced, func(t *stream) bool { return !needsLink(t) })
	}
	return true
}

// promoteSpare replaces the link with its spare. It takes the spare's candidate instead if that has passed, which saves
// a second migration: each can fail, as behind a NAT with several addresses.
//
// If the size of packets does not explain a repeated failure, one session's bytes may be what the path drops, as an
// intrusion filter does. The link then splits, so that the other sessions get away from that one.
func (w *watch) promoteSpare(splits bool) {
	k, spare, set := w.link, w.spare, &w.link.pool.links
	more := set.room(k.key)
	w.spare = nil
	if c := spare.candidate; c != nil && c.hasPassedPadding() && !splits && !set.isRefuted(k) {
		spare.candidate = nil
		c.wasCandidate = true
		spare.close()
		spare = c
	}
	spare.watch.isSpare, spare.watch.servesSince = false, k.pool.Now
	set.setApart(k)
	set.queue(spare)
	if splits && k.level >= keep.Migration {
		k.spread(spare, more)
	} else {
		set.adopt(spare)
		k.replace(spare)
	}
}

func (w *watch) discardSpare() {
	if w.spare != nil {
		w.spare.close()
		w.spare = nil
	}
}
