package core

import (
	"time"

	"valkey/frontend/keep"
)

// separation keeps sessions from sharing links on a path that drops some packets for good, usually the large ones. Such
// a packet holds up all that follows it on its connection.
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
	k.strikes = strikes{count: k.strikes.before(p.Now-k.watch.silence()) + 1, last: p.Now}
	if !s.isOn() {
		if k.strikes.count < strikesToSeparate {
			return false
		}
		p.shell.Separated()
	}
	s.until = p.Now + separationMemory
	return true
}

// rejoin returns the sessions of a link to the shared one, once nothing keeps them apart. It waits until no request
// is on its way: a stream that the server closes, as after QUIT, cannot migrate with its last replies.
func (s *separation) rejoin(k *Link) {
	set := &s.pool.links
	if s.isOn() || !k.isApart() || k.isRetired || !k.watch.isHealthy() {
		return
	}
	shared := set.open[k.key]
	if shared == nil {
		set.open[k.key] = k
		return
	}
	if !shared.watch.isHealthy() || shared.isOutOfIDs() {
		return
	}
	for _, t := range k.streams {
		point := &t.session.frames.Progress
		isRunning := point.Taken != t.session.requests.sent && !point.Flags.Has(keep.Waits)
		if isRunning || !t.mayMigrate() {
			return
		}
	}
	k.replace(shared, 1)
}
