package core

import (
	"valkey/protocol/keep"
)

// mover reconnects to the new primary the sessions whose clients are not waiting for a reply. It starts only a few
// handshakes at a time, so that they never delay a session whose client is waiting.
type mover struct {
	pool *Pool
	// listeners and idle are the queues of sessions to resume on a new primary. listeners holds subscribers, clients with
	// a client-side cache, and other sessions that were not idle. That queue goes first, since the new primary keeps
	// missed messages only for a short time.
	listeners, idle []*Session
	// resuming counts the event loop's sessions that are in the handshake to resume on a server, including those that
	// skipped the queues.
	resuming int
	// trouble is the error of the latest attempt by any of the loop's sessions to reach the primary. Success or a new
	// primary address resets it to nil.
	trouble error
}

func (m *mover) enqueue(s *Session) {
	switch {
	case s.search.isListed:
	case s.wasIdle && !s.frames.Progress.Flags.Has(keep.Caches):
		m.idle = append(m.idle, s)
	default:
		m.listeners = append(m.listeners, s)
	}
	s.search.isListed = true
}

// advance starts the handshakes of queued sessions, up to the limit on concurrent handshakes.
func (m *mover) advance() {
	if len(m.listeners)+len(m.idle) == 0 {
		return
	}
	most := resumingMax
	if !m.pool.shell.TakesLinks() {
		most = dialingMax
	}
	for _, queue := range [...]*[]*Session{&m.listeners, &m.idle} {
		for len(*queue) > 0 && m.resuming < most {
			s := (*queue)[0]
			(*queue)[0], *queue = nil, (*queue)[1:]
			if s.search != nil {
				s.search.isListed = false
			}
			if s.phase == queued {
				s.search.try()
				s.advance()
			}
		}
	}
}
