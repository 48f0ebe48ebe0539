package report

import (
	"time"

	"valkey/frontend/session"
)

// Reading is the state that one report is made from, as far as every server has it. Each section takes what it needs
// when it is written, so a report costs no more than its sections do.
type Reading struct {
	*session.Front
	Extra Extra

	facts   session.Facts
	usage   session.Usage
	traffic session.Traffic
	clients census
	glance  bool // no census is taken
}

// Extra are figures of the common sections that only a server with data has; elsewhere they are zero.
type Extra struct {
	Replicas     int // connections that are replicas
	ClusterLinks int // two for each other node

	Blocked, Deadlines          int // clients that wait, and those that wait until a deadline
	BlockingKeys, KeysOnGone    int // keys that are waited for, and those whose end is
	PausedReason, PausedActions string
	PausedMs                    int64

	ReplicationIn, ReplicationOut uint64 // bytes
	StalePercent                  float64
	StaleElementsPercent          float64       // keys with elements that have expired
	AboveLimit                    time.Duration // how long memory has been above its limit
	LatestStallUs, Snapshots      int64
	MigrationLinks                int
	Moved, Stayed                 uint64 // allocations that compaction has looked at
	KeysMoved, KeysStayed         uint64 // and keys
	CompactingMs                  int64  // how long the current round of activedefrag has run
	OwnDeadlines                  int    // keys that a replica itself has to expire
	ReadKeys, Readers             int    // keys that clients hear of as they have read them, and those clients for each
}

// Read begins a reading; what Extra has is still to be filled in.
func Read(f *session.Front) Reading {
	const none = "none"
	return Reading{Front: f, Extra: Extra{PausedReason: none, PausedActions: none}}
}

// Glance is Read in a time that does not grow with the number of clients. Its report lacks the fields of the census.
func Glance(f *session.Front) Reading {
	r := Read(f)
	r.glance = true
	return r
}

// census is what a look at every client gives.
type census struct {
	inputMax, outputMax int // bytes
	pubsub, watching    int
	tracking            int
	watchedKeys         int
}

func takeCensus(f *session.Front) (n census) {
	type key struct {
		db   int
		name string
	}
	watched := map[key]bool{}
	for c := range f.Clients.All {
		if c.Link != nil {
			_, room := c.Link.QueryBuffer()
			n.inputMax = max(n.inputMax, room)
		}
		n.outputMax = max(n.outputMax, c.OutputBytes())
		if c.Subs.Count() > 0 {
			n.pubsub++
		}
		if c.Tracking != nil {
			n.tracking++
		}
		if len(c.Watched) > 0 {
			n.watching++
		}
		for _, w := range c.Watched {
			watched[key{w.DB, w.Key}] = true
		}
	}
	n.watchedKeys = len(watched)
	return n
}
