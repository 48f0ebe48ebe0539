package verdict

import (
	"time"

	"valkey/sentinel/monitor/observe"
)

const (
	// stopSettle delays the hand-over, so that processes which were stopped together with the primary have exited before a
	// failover counts on them.
	stopSettle = 200 * time.Millisecond
	// stopBesideDelay is an extra delay for a sentinel on the primary's machine, so that another sentinel drives the
	// hand-over. This one may be about to stop too, and replacing a driver would prolong the pause of writes.
	stopBesideDelay = 2 * standbyDelay
)

// stopping is the state of a primary's request for a hand-over before it shuts down.
type stopping struct {
	turn Turn
	// tried is set once a failover has begun since the request. A request gets only one.
	tried bool
}

// handOverDue reports whether this sentinel should begin the failover that a stopping primary has asked for.
func (j *Judge) handOverDue(s *observe.Server) bool {
	f, stop := j.Fleet, &j.stopping
	asks := s.Stopping && s.Up() && !s.Down() && s.Role == observe.RolePrimary
	stop.tried = asks && (stop.tried || f.Failover() != nil && f.Same(f.Failover().From, s.Addr))
	wanted := asks && !stop.tried && f.Failover() == nil && j.Pauses.Standing() == nil
	delay := stopSettle
	if wanted && s.SharesMachine() {
		delay += stopBesideDelay
	}
	return stop.turn.Come(f, wanted && j.Chooser.Choose(0, false).Best != nil, delay)
}
