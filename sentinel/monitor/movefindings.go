package monitor

import (
	"slices"

	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
)

// moveFindings returns the records that REHEARSE has only during a move. They go with the primary's, since the old
// servers are listed nowhere else.
func (w *watch) moveFindings() (all []finding) {
	f := w.fleet
	if !f.IsMoving() {
		return nil
	}
	x := finding{check: "move", server: f.Primary}
	switch i := slices.IndexFunc(f.Replicas, rehearsal.IsDestination); {
	case i < 0 && f.FollowsOld():
		x.untried = "cut-over, since no server of the fleet answers"
	case i < 0:
		x.untried = "go-back, since the old server does not answer, or follows no server"
	case !f.FollowsOld():
		gap, extent := w.rehearsal.Visit(f.Replicas[i])
		x.target = f.Replicas[i]
		x.setGap(gap)
		if extent == rehearsal.Untried {
			x.untried = "go-back, since the old server is not known to have this fleet's data"
		}
	}
	all = append(all, x)
	for _, s := range f.Replicas {
		if s.IsOld() {
			all = append(all, oldServerFinding(s))
		}
	}
	return all
}

// oldServerFinding says what a server of the old side is at present.
func oldServerFinding(s *observe.Server) finding {
	x := finding{check: "old-server", server: s.Fleet.Primary, target: s, role: "unknown"}
	if s.InfoAt != 0 && s.Answers() && !s.Down() {
		x.role = s.Role.String()
	}
	return x
}
