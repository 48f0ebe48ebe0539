package frontport

import (
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
)

const (
	// A reset can be lost like any packet, and nothing acknowledges it. So it is sent resetAttempts times. The pause is
	// about resetPause, and doubles. It is random, since a burst of resets may be what the path has dropped.
	resetAttempts = 4
	resetPause    = time.Second
)

// pendingReset is for the server of a pair that has ended in an outage. TCP never repeats a reset, so that waits
// until packets pass again. The server would otherwise keep the connection for minutes, and give it jobs if it is
// blocked.
type pendingReset struct {
	// fd is the socket, or -1 once that is closed.
	fd        int32
	endpoints sockets.Endpoints
	// tally is the primary's as of the end of the pair.
	tally    paths.Tally
	attempts int
	againAt  time.Duration
}

func (r *relay) sendReset(p *pendingReset, now time.Duration) {
	if p.fd < 0 {
		p.endpoints.Reset()
	} else {
		_ = unix.Close(int(p.fd)) // The descriptor is gone either way.
		p.fd = -1
		r.keptSockets--
	}
	pause := resetPause << p.attempts
	p.attempts++
	p.againAt = now + pause/2 + rand.N(pause)
}

// postponeReset takes over the socket of server. Its own reset is the surest to pass a firewall. But if it has requests
// to deliver, only closing it now prevents that. It is also closed now if the next client may need its descriptor.
func (r *relay) postponeReset(server *end) {
	sockets.DiscardOnClose(server.fd)
	reset := pendingReset{fd: -1, endpoints: sockets.EndpointsOf(server.fd)}
	if r.keptSockets < r.spareFiles() && sockets.HasDeliveredAll(server.fd, server.peer.ended) {
		_ = unix.EpollCtl(r.epoll, unix.EPOLL_CTL_DEL, int(server.fd), nil) // It may not be registered.
		reset.fd = server.fd
		r.keptSockets++
	} else {
		_ = unix.Close(int(server.fd)) // The descriptor is gone either way.
	}
	r.port.prober.use(func(t *paths.Table, _ time.Duration) { reset.tally = t.Tally() })
	r.pendingResets = append(r.pendingResets, reset)
}

// spareFiles returns this relay's share of the descriptors that no client is likely to need. Clients that are closed in
// an outage come back, and more may join them.
func (r *relay) spareFiles() int {
	o := &r.port.options
	return (r.filesMax - filesFor(min(2*r.clientsPeak, o.MaxClients))) / o.Threads
}

// sendDueResets begins with each once a probe has reached the primary since the end of its pair.
func (r *relay) sendDueResets() {
	var tally paths.Tally
	if slices.ContainsFunc(r.pendingResets, func(p pendingReset) bool { return p.attempts == 0 }) {
		r.port.prober.use(func(t *paths.Table, _ time.Duration) {
			t.Doubt(watchEvery)
			tally = t.Tally()
		})
	}
	now := r.port.now()
	for i := range r.pendingResets {
		p := &r.pendingResets[i]
		if p.attempts == 0 && tally.HasConnectedSince(p.tally) || p.attempts > 0 && now >= p.againAt {
			r.sendReset(p, now)
		}
	}
	r.pendingResets = slices.DeleteFunc(r.pendingResets, func(p pendingReset) bool { return p.attempts == resetAttempts })
}

// sendLastResets is due when the primary has been replaced, or the relay ends.
func (r *relay) sendLastResets() {
	for i := range r.pendingResets {
		r.sendReset(&r.pendingResets[i], r.now)
	}
	r.pendingResets = nil
}
