package core

import (
	"time"

	"valkey/protocol/keep"
)

// separation keeps sessions from sharing links on a path that drops some packets for good, usually the large ones. Such
// a packet holds up all that follows it on its connection. The separate links use small packets, since the short
// messages that have piled up meanwhile would fill a large one.
type separation struct {
	pool  *Pool
	until time.Duration
}

// strikes counts the links in a row that have failed while small packets passed. A link inherits it from the one that
// it replaces.
type strikes struct {
	count int
	last  time.Duration
}

// before returns the count as of a failure that began at the given time.
func (s strikes) before(failure time.Duration) int {
	if failure-s.last > strikeMemory {
		return 0
	}
	return s.count
}

func (s *separation) isOn() bool { return s.pool.Now < s.until }

// strike records that k has failed while small packets passed, and reports whether to split its sessions up.
func (s *separation) strike(k *Link) (splits bool) {
	p := s.pool
	k.strikes = strikes{count: k.watch.strikes() + 1, last: p.Now}
	if !s.isOn() {
		if k.strikes.count < strikesToSeparate {
			return false
		}
		p.shell.Separated()
	}
	s.until = p.Now + separationMemory
	return true
}

// rejoin returns the sessions of a link to the shared one, once nothing keeps them apart.
func (s *separation) rejoin(k *Link) {
	set := &s.pool.links
	if s.isOn() || !k.isApart() || k.isRetired || !k.watch.isHealthy() {
		return
	}
	shared := set.open[k.key]
	switch {
	case shared == nil && !k.hasSmallPackets:
		set.open[k.key] = k
	case !k.isAtRest():
	case shared == nil:
		set.open[k.key] = set.dial(k.key)
	case shared.watch.isHealthy() && !shared.isOutOfIDs():
		k.replace(shared, 1)
	}
}

// isAtRest reports whether all streams can migrate, and no request is on its way. A stream that the server closes, as
// after QUIT, would lose its last replies.
func (k *Link) isAtRest() bool {
	for _, t := range k.streams {
		point := &t.session.frames.Progress
		isRunning := point.Taken != t.session.requests.sent && !point.Flags.Has(keep.Waits)
		if isRunning || !t.mayMigrate() {
			return false
		}
	}
	return true
}
