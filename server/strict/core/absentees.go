package core

import (
	"slices"
	"time"

	"valkey/protocol/syncset"
)

// Absentees tracks the servers that have left the in-sync set, and for which its members retain the stream. Safety does
// not depend on it.
type Absentees struct {
	set syncset.Set
	// list is in the order of leaving.
	list []absentee
	// whole is how many members the set had before the first of list left.
	whole int
}

type absentee struct {
	syncset.Member
	// offset is the last one that was committed with the server.
	offset int64
	since  time.Duration
}

// Follow takes x, the last set in the data of the server with the run id self, and the last offset that was committed
// before it. It reports whether the set is new.
func (a *Absentees) Follow(x syncset.Set, self string, committed int64, now time.Duration) bool {
	if x.Number == a.set.Number {
		return false
	}
	if len(a.list) == 0 {
		a.whole = len(a.set.Members)
	}
	for _, m := range a.set.Members {
		a.list = append(a.list, absentee{m, committed, now})
	}
	a.set = x
	a.list = slices.DeleteFunc(a.list, func(s absentee) bool {
		return slices.ContainsFunc(x.Members, func(m syncset.Member) bool { return m.Run == s.Run || m.Address == s.Address })
	})
	// A server may return at another address. Only a member can be promoted, so no other would be asked for the stream.
	if len(x.Members) >= a.whole || x.Index(self) < 0 {
		a.Forget()
	}
	return true
}

// GiveUp forgets the servers that left before the given offset or time, and reports whether there were any.
func (a *Absentees) GiveUp(offset int64, since time.Duration) bool {
	n := len(a.list)
	a.list = slices.DeleteFunc(a.list, func(s absentee) bool { return s.offset < offset || s.since < since })
	return len(a.list) < n
}

// Forget gives up all absent servers.
func (a *Absentees) Forget() { a.list = nil }

// Oldest returns the offset of the earliest departure. ok is false if no server is absent.
func (a *Absentees) Oldest() (offset int64, ok bool) {
	if len(a.list) == 0 {
		return 0, false
	}
	return a.list[0].offset, true
}
