package core

import (
	"cmp"
	"slices"
	"time"

	"valkey/frontend/mux"
)

// watch finds out whether a link is dead. Silence alone does not show that, since a busy server is silent too. So a
// silent link gets a spare: a new link to the same event loop of the server. A loop that answers the spare would have
// answered the link too, and then the spare takes its place.
type watch struct {
	link *Link
	// name is the link's mux.Ping.Name. It is 0 until the link is connected, and if its server knows no pings.
	name uint64
	// heardAt is when bytes have last arrived, or else when the link was dialed.
	heardAt time.Duration
	// unheard is how long the server had received nothing, according to its last pong.
	unheard     time.Duration
	firstPongAt time.Duration

	spare *Link
	// isSpare is set while the link is another's spare.
	isSpare bool
	// isFormer is set once the link's server is no longer the primary.
	isFormer bool
	// isUnreachable is set if the link has ended because TCP got no acknowledgement.
	isUnreachable bool
	// outlivesLink is set if the link has ended in silence. The watch goes on until the primary answers a spare, so that
	// the metrics show the silence for as long as it lasts, with or without clients.
	outlivesLink bool
}

func (w *watch) ping() {
	if k := w.link; w.name != 0 && !k.isClosed && k.socket.Unsent() == 0 {
		t := &k.pool.Timeouts
		k.outbox.Ping(mux.Ping{Name: w.name, Period: t.pingPeriod(), Unreachable: t.Unreachable})
		k.pool.links.queue(k)
	}
}

func (w *watch) takePong(f *mux.Frame) {
	w.unheard = f.Silence()
	w.firstPongAt = cmp.Or(w.firstPongAt, w.link.pool.Now)
}

// silence returns for how long one direction of the link has carried nothing, although it should have.
func (w *watch) silence() time.Duration {
	k := w.link
	if lacksPings := k.socket != nil && w.name == 0; lacksPings && !w.isUnreachable {
		return 0
	}
	// The server could hear nothing while this front port was stalled.
	return k.pool.Now - w.heardAt + max(w.unheard-k.pool.watcher.stall, 0)
}

// isSuspect reports whether the link needs a spare.
func (w *watch) isSuspect() bool {
	return !w.isSpare && !w.isFormer && w.silence() >= w.link.pool.Timeouts.suspicion()
}

// isOver reports whether there is nothing left to watch.
func (w *watch) isOver() bool { return w.link.isClosed && (!w.outlivesLink || w.isFormer) }

// linkHasEnded decides whether the watch goes on. One is enough for all the dials that fail in an outage.
func (w *watch) linkHasEnded() {
	isWatched := slices.ContainsFunc(w.link.pool.links.all, func(k *Link) bool { return k.watch.outlivesLink })
	w.outlivesLink = w.isSuspect() && (w.isUnreachable || !isWatched)
}

// askKernel ends the link if its packets get no acknowledgement. That needs no spare, since the kernel of a busy server
// acknowledges.
func (w *watch) askKernel() {
	k := w.link
	if k.socket == nil || k.isClosed {
		return
	}
	if silence, _ := k.socket.Unacknowledged(); silence >= k.pool.Timeouts.Unreachable {
		w.isUnreachable, w.heardAt = true, k.pool.Now-max(silence, w.silence())
		w.unheard = 0
		k.pool.shell.Count(DeadLinks, 1)
		k.Fail(errUnreachable)
	}
}

// judge dials, discards or promotes the spare.
func (w *watch) judge() {
	switch k := w.link; {
	case w.isOver() || !w.isSuspect():
		w.outlivesLink = false
		w.discardSpare()
	case w.spare == nil || w.spareHasFailed():
		w.discardSpare()
		w.spare = k.pool.links.dial(k.key)
		w.spare.watch.isSpare = true
	case k.isClosed && w.spare.isRefused: // A refusal ends the silence too.
		w.outlivesLink = false
	case w.spare.socket == nil || w.spare.isClosed:
	case k.socket == nil || k.isClosed: // No session has anything to lose.
		w.promoteSpare()
	case w.isProvenDead():
		k.pool.shell.Count(DeadLinks, 1)
		w.promoteSpare()
	}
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
	p, spare := w.link.pool, &w.spare.watch
	if spare.firstPongAt == 0 || w.silence() < p.Timeouts.Link {
		return false
	}
	needed := p.Timeouts.pingPeriod() / 2
	// After a short outage of the network, TCP may take as long again to repeat a packet. That is worth waiting for if a
	// session would end with the link.
	if w.link.hasUnrecoverable() {
		outage := w.silence() - (p.Now - spare.firstPongAt)
		needed = max(needed, outage)
	}
	return spare.heardAt-spare.firstPongAt >= min(needed, spareWaitMax)
}

func (w *watch) promoteSpare() {
	k, spare := w.link, w.spare
	w.spare, spare.watch.isSpare = nil, false
	k.retire()
	k.pool.links.adopt(spare)
	k.Fail(errReplaced)
	spare.dropPredecessor()
	w.outlivesLink = false
}

func (w *watch) discardSpare() {
	if w.spare != nil {
		w.spare.close()
		w.spare = nil
	}
}
