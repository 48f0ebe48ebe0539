package front

import (
	"time"

	"valkey/internal/sockets"
)

// watchEvery is the interval at which a relay asks the kernel about the requests that it has sent.
const watchEvery = 250 * time.Millisecond

// dropUnreachable closes the pairs whose requests TCP cannot deliver. A relay can add no pings to its clients' bytes,
// so the kernel's evidence is all that it has. It returns how soon it must be called again.
func (r *relay) dropUnreachable() time.Duration {
	if !r.awaitsAcks {
		return time.Hour
	}
	if wait := watchEvery - time.Since(r.watchedAt); wait > 0 {
		return wait
	}
	r.watchedAt, r.awaitsAcks = time.Now(), false
	limit := r.port.timeouts().Unreachable
	for _, e := range r.ends {
		if !e.awaitsAck {
			continue
		}
		var silence time.Duration
		silence, e.awaitsAck = sockets.Unacknowledged(e.fd)
		r.awaitsAcks = r.awaitsAcks || e.awaitsAck
		if silence >= limit {
			r.port.stats.deadRelays.Add(1)
			sockets.DiscardOnClose(e.fd)
			r.drop(e)
		}
	}
	return watchEvery
}
