package absence

import (
	"cmp"
	"slices"
	"time"
)

// Session is an absent session.
type Session struct {
	ID uint64
	// IsIdle says that closing it costs its client only the connection. Receipts do not make a session idle, since a
	// full server would refuse its recovery.
	IsIdle bool
	// IdleFor is the time since its last request or reply.
	IdleFor   time.Duration
	AbsentFor time.Duration
	Holds     Pile
}

// Pile is the memory that sessions hold beyond that of idle connections, apart from their input.
type Pile struct {
	OwnBytes int
	// SharedBytes counts a value or message once for each session that is to be sent it.
	SharedBytes int
}

// Counted returns how many of a server's clients count when another asks to be admitted. The result is less than limit
// only while there are fewer than twice as many clients, however often links fall silent and return.
func Counted(clients, absent, limit int) int { return clients - min(absent, limit) }

// Seats is the state of maxclients.
type Seats struct {
	Max int
	// Taken counts the absent sessions, and the other clients that have stayed for Grace.
	Taken int
	// Arrivals counts the clients whose Grace has ended since the last decision. Only they displace a session, so a
	// limit that has been lowered closes none.
	Arrivals int
}

// Victims returns the sessions to close, which are idle ones. It overwrites absent. A place is not worth a job or a
// message, so the others stay on top of the limit. Beyond Max absent sessions, Counted would keep clients out. That
// takes several losses, and the sessions of the earliest go.
func (s Seats) Victims(absent []Session) []Session {
	if excess := len(absent) - s.Max; excess > 0 && s.Arrivals > 0 {
		slices.SortFunc(absent, func(a, b Session) int {
			return cmp.Or(cmp.Compare(b.AbsentFor, a.AbsentFor), byLongestIdle(a, b))
		})
		return absent[:excess]
	}
	absent = slices.DeleteFunc(absent, func(a Session) bool { return !a.IsIdle })
	surplus := min(s.Taken-s.Max, s.Arrivals, len(absent))
	if surplus <= 0 {
		return nil
	}
	slices.SortFunc(absent, byLongestIdle)
	return absent[:surplus]
}

func byLongestIdle(a, b Session) int {
	return cmp.Or(cmp.Compare(b.IdleFor, a.IdleFor), cmp.Compare(a.ID, b.ID))
}

// Memory is the state of maxmemory.
type Memory struct {
	// MaxBytes is 0 if there is no limit.
	MaxBytes int
	// CountedBytes is what counts against the limit, which is nothing that absent sessions hold.
	CountedBytes int
	// SharedBytes is the size of all values and messages that are kept only to be sent, each counted once.
	SharedBytes int
}

// Tolerates reports whether the absent sessions may keep p: it fits below the limit, or within their allowance.
func (m Memory) Tolerates(p Pile) bool {
	room := max(m.MaxBytes-m.CountedBytes, m.MaxBytes/allowanceShare, allowanceMin)
	return m.MaxBytes == 0 || p.OwnBytes+min(p.SharedBytes, m.SharedBytes) <= room
}

// Victims returns the sessions to close, which are those that hold the most. It reorders absent.
func (m Memory) Victims(absent []Session) []Session {
	var left Pile
	for _, s := range absent {
		left.OwnBytes += s.Holds.OwnBytes
		left.SharedBytes += s.Holds.SharedBytes
	}
	if m.Tolerates(left) {
		return nil
	}
	size := func(s Session) int { return s.Holds.OwnBytes + min(s.Holds.SharedBytes, m.SharedBytes) }
	slices.SortFunc(absent, func(a, b Session) int { return cmp.Or(size(b)-size(a), cmp.Compare(a.ID, b.ID)) })
	n := 0
	for ; !m.Tolerates(left); n++ {
		left.OwnBytes -= absent[n].Holds.OwnBytes
		left.SharedBytes -= absent[n].Holds.SharedBytes
	}
	return absent[:n]
}
