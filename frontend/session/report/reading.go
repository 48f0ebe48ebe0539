package report

import (
	"time"

	"valkey/frontend/session"
)

// Reading is the state from which one INFO report is made, as far as the data server and the sentinel share it. Each
// section gathers its data when it is written, so only the requested sections cost anything.
type Reading struct {
	*session.Front
	Extra Extra

	facts   session.Facts
	usage   session.Usage
	traffic session.Traffic
	clients census
	// isSummary says that the figures that require visiting every client are omitted; see Summary.
	isSummary bool
}

// Extra holds the figures in the common sections that only a data server has. They are zero in a sentinel.
type Extra struct {
	Replicas     int // connections that are replicas
	ClusterLinks int // cluster bus connections, two for each other node

	Blocked, Deadlines          int // blocked clients, and those of them with a timeout
	BlockingKeys, KeysOnGone    int // keys that clients block on, and those whose deletion unblocks a client
	PausedReason, PausedActions string
	PausedMs                    int64

	ReplicationIn, ReplicationOut uint64 // bytes
	StalePercent                  float64
	StaleElementsPercent          float64       // estimated share of keys with expired elements
	AboveLimit                    time.Duration // how long memory has been above its limit
	LatestStallUs, Snapshots      int64
	MigrationLinks                int
	Moved, Stayed                 uint64 // allocations that activedefrag has moved, and has left in place
	// keys that activedefrag has moved, and has left in place
	KeysMoved, KeysStayed uint64
	CompactingMs          int64 // how long the current round of activedefrag has run
	OwnDeadlines          int   // keys that a writable replica must expire itself
	ReadKeys, Readers     int   // keys tracked for client-side caching, and the sum of their clients
}

// Read captures the state from which one INFO report is made. The caller then fills in Extra.
func Read(f *session.Front) Reading {
	const none = "none"
	return Reading{Front: f, Extra: Extra{PausedReason: none, PausedActions: none}}
}

// Summary is like Read, but its report takes constant time however many clients there are. It omits the fields that
// need a census of all clients.
func Summary(f *session.Front) Reading {
	r := Read(f)
	r.isSummary = true
	return r
}

// census holds the figures that require visiting every client.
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
