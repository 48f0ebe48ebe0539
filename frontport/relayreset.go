package frontport

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
)

// pendingReset is for the server of a pair that has ended in an outage. TCP never repeats a reset, so that waits
// until packets pass again. The server would otherwise keep the connection for minutes, and give it jobs if it is
// blocked.
type pendingReset struct {
	send func()
	// tally is the primary's as of the end of the pair.
	tally paths.Tally
}

// postponeReset takes over the socket of server. Its own reset is the surest to pass a firewall. But if it has requests
// to deliver, only closing it now prevents that.
func (r *relay) postponeReset(server *end) {
	fd := server.fd
	sockets.DiscardOnClose(fd)
	reset := pendingReset{send: func() { _ = unix.Close(int(fd)) }} // The descriptor is gone either way.
	if sockets.HasDeliveredAll(fd, server.peer.ended) {
		_ = unix.EpollCtl(r.epoll, unix.EPOLL_CTL_DEL, int(fd), nil) // It may not be registered.
	} else {
		reset.send = sockets.EndpointsOf(fd).Reset
		_ = unix.Close(int(fd)) // The descriptor is gone either way.
	}
	r.port.prober.use(func(t *paths.Table, _ time.Duration) { reset.tally = t.Tally() })
	r.pendingResets = append(r.pendingResets, reset)
}

// sendDueResets sends those since whose pair's end a probe has reached the primary.
func (r *relay) sendDueResets() {
	if len(r.pendingResets) == 0 {
		return
	}
	var tally paths.Tally
	r.port.prober.use(func(t *paths.Table, _ time.Duration) {
		t.Doubt(watchEvery)
		tally = t.Tally()
	})
	r.sendResets(func(p pendingReset) bool { return tally.HasConnectedSince(p.tally) })
}

func (r *relay) sendResets(isDue func(pendingReset) bool) {
	r.pendingResets = slices.DeleteFunc(r.pendingResets, func(p pendingReset) bool {
		if !isDue(p) {
			return false
		}
		p.send()
		return true
	})
}
