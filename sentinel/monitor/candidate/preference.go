package candidate

import (
	"cmp"
	"time"

	"valkey/sentinel/monitor/classify"
)

// FailedRehearsal is the exclusion that HISTORY shows for a replica that is passed over for its rehearsal.
const FailedRehearsal = "it failed the rehearsal"

// earlierMax is how much earlier than another a replica may have lost the primary and still be as current. INFO gives
// these times in whole seconds.
const earlierMax = 2 * time.Second

// pick returns the best of the admitted replicas, or nil. That is the first by compare, unless another has done better
// in the rehearsal and could stand in for it.
func (c Choice) pick() *classify.Server {
	var first *classify.Server
	for _, e := range c.ballot {
		if e.excluded == c.admitted && (first == nil || compare(e.Server, first) < 0) {
			first = e.Server
		}
	}
	best := first
	for _, e := range c.ballot {
		isFitter := e.excluded == c.admitted && e.Avoided < first.Avoided && c.couldStandIn(e.Server, first)
		if isFitter && cmp.Or(cmp.Compare(e.Avoided, best.Avoided), compare(e.Server, best)) < 0 {
			best = e.Server
		}
	}
	return best
}

// couldStandIn reports whether promoting s instead of first costs no more than the last moments' writes, which any
// asynchronous failover may lose. In strict mode every candidate has all acknowledged writes.
func (c Choice) couldStandIn(s, first *classify.Server) bool {
	switch primary := s.Fleet.Primary; {
	case c.strict:
		return outranked(s, first) == eligible
	case compareData(s, first) != 0 || compareKeys(s, first) > 0:
		return false
	case s.End() >= first.End():
		return true
	case primary.Answers() && !primary.Down():
		return s.Streams() // The offsets and times of a running stream were read at different moments.
	}
	return !s.NeverLinked && !s.Unheard() && s.FedAt() >= first.FedAt()-earlierMax && s.CouldResumeFrom(first.Server)
}
