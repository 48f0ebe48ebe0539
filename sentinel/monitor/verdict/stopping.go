package verdict

import (
	"time"

	"valkey/sentinel/monitor/observe"
)

const (
	// stopSettle lets processes go that were stopped together with the primary, before a failover counts on them.
	stopSettle = 200 * time.Millisecond
	// stopBesideDelay lets the other sentinels go before the one on the primary's machine, which may be about to stop
	// too. Replacing a driver would prolong the pause of writes.
	stopBesideDelay = 2 * standbyDelay
)

// stopping is a primary's request for a hand-over before it shuts down.
type stopping struct {
	turn  Turn
	tried bool // A failover has run since the request. It gets no second one.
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
