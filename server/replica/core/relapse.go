package core

import "time"

const (
	// steadyAfter is how long a stream has to last to show that the full sync before it has brought the replica in sync.
	steadyAfter = 10 * time.Second
	// copiesMax is how many full syncs in a row may be a coincidence.
	copiesMax = 2
)

// Relapses reports whether the replica loads one snapshot after another and soon loses the stream each time, as under
// an output buffer limit that is too low. A sentinel that only samples the link may find it up.
func (r *Replica) Relapses(now time.Duration) bool { return r.copies > copiesMax && !r.isSteady(now) }

func (r *Replica) isSteady(now time.Duration) bool {
	return r.state == Connected && now-r.streamAt >= steadyAfter
}

func (r *Replica) countCopy() {
	if r.copy.ID != r.copiedID {
		r.copies, r.copiedID = 0, r.copy.ID
		r.failedSyncs = 0
	}
	r.copies++
}
