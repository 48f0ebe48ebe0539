package frontsim

import "time"

// This file judges clause 4: absent sessions cost no living client its place, and no key.

// absenceMax is the silence after which a server must have noticed that a session is absent.
const absenceMax = 2 * time.Second

// census is what the sessions of a server hold.
type census struct{ sessions, memoryBytes int }

// takeCensus divides the sessions by when the server's kernel has last got data on their links.
func (w *world) takeCensus(s *server) (heard, silent census) {
	for _, k := range s.links {
		part := &heard
		if w.Now-k.socket.heardAt > absenceMax {
			part = &silent
		}
		part.sessions += len(k.streams)
		for _, c := range k.streams {
			part.memoryBytes += len(c.output) * memoryScale
		}
	}
	return heard, silent
}

// judgeRefusal is called when a server turns a client away.
func (w *world) judgeRefusal(s *server) {
	if heard, silent := w.takeCensus(s); heard.sessions <= w.shape.maxClients { // One of them is the client's own.
		w.fail(absentGiveWay, "%v refuses a client, and keeps %d sessions that it does not hear", s.machine, silent.sessions)
	}
}

// judgeEviction is called when a server evicts a key.
func (w *world) judgeEviction(s *server) {
	if heard, silent := w.takeCensus(s); heard.memoryBytes <= w.shape.freeMemoryBytes {
		w.fail(absentGiveWay, "%v evicts a key, and keeps %d bytes for sessions that it does not hear", s.machine,
			silent.memoryBytes)
	}
}

// judgeGivingWay is called before a server closes a session for being absent.
func (w *world) judgeGivingWay(c *session) {
	s, k := c.server, c.link
	heard, silent := w.takeCensus(s)
	switch {
	case w.Now-k.socket.heardAt < outageMin/2 && k.from.standing.calmFor() > 2*absenceMax:
		w.fail(absentGiveWay, "%v closes the session of %v, which is not absent", s.machine, c.client)
	case heard.sessions+silent.sessions > w.shape.maxClients:
		w.count(gaveSeat)
	case heard.memoryBytes+silent.memoryBytes > w.shape.freeMemoryBytes:
		w.count(gaveMemory)
	default:
		w.fail(absentGiveWay, "%v closes the session of %v, although it has room for all", s.machine, c.client)
	}
}
