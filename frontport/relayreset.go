package frontport

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/frontport/core/paths"
	"valkey/internal/sockets"
)

// pendingReset is the server's socket of a pair that has ended in an outage. TCP never repeats a reset, so that waits
// until packets pass again. The server would otherwise keep the connection for minutes, and give it jobs if it is
// blocked.
type pendingReset struct {
	fd int32
	// tally is the primary's as of the end of the pair.
	tally paths.Tally
}

// postponeReset takes over the socket of server, unless that has requests to deliver, which only closing it prevents.
func (r *relay) postponeReset(server *end) (isPostponed bool) {
	if !sockets.HasDeliveredAll(server.fd, server.peer.ended) {
		return false
	}
	_ = unix.EpollCtl(r.epoll, unix.EPOLL_CTL_DEL, int(server.fd), nil) // It may not be registered.
	r.port.prober.use(func(t *paths.Table, _ time.Duration) {
		r.pendingResets = append(r.pendingResets, pendingReset{fd: server.fd, tally: t.Tally()})
	})
	return true
}

// sendDueResets closes the sockets since whose end a probe has reached the primary.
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
		_ = unix.Close(int(p.fd)) // The descriptor is gone either way.
		return true
	})
}
