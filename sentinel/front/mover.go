package front

import "valkey/frontend/keep"

// mover resumes the sessions whose clients wait for no reply, a few at a time, so that they never delay a busy one.
type mover struct {
	loop *loop
	// Listeners go first, since the new primary keeps their messages only for a short time.
	listeners, idle []*session
	resuming        int   // So many sessions, busy ones too, are in a handshake to resume.
	trouble         error // The last try of any session has failed for this reason.
}

func (m *mover) enqueue(s *session) {
	switch {
	case s.search.isListed:
	case s.wasIdle && !s.frames.Checkpoint.Flags.Has(keep.Caches):
		m.idle = append(m.idle, s)
	default:
		m.listeners = append(m.listeners, s)
	}
	s.search.isListed = true
}

// advance has the next sessions try, as far as others have finished.
func (m *mover) advance() {
	if len(m.listeners)+len(m.idle) == 0 {
		return
	}
	most := resumingMax
	if !m.loop.route.takesLinks() {
		most = dialingMax
	}
	for _, queue := range [...]*[]*session{&m.listeners, &m.idle} {
		for len(*queue) > 0 && m.resuming < most {
			s := (*queue)[0]
			(*queue)[0], *queue = nil, (*queue)[1:]
			if s.search != nil {
				s.search.isListed = false
			}
			if s.phase == queued {
				s.try()
				s.settle()
			}
		}
	}
}
