package rehearsal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// During a move, a round also makes the connections of the task that would come next. Before the cut-over, the fleet's
// servers are targets whatever their priority. Afterwards the old server is one, although it is hidden.

// unseenLasts is how long the old server must outlive its last INFO to count as running. It covers the period of INFO,
// the rounding of a replica's lag, and a new dial.
const unseenLasts = 5 * time.Second

// NextTask names the task that would pass the primary's role to the other side of the move.
func NextTask(f *observe.Fleet) string {
	if f.FollowsOld() {
		return "cut-over"
	}
	return "go-back"
}

// IsDestination reports whether the next task of a move could make s the primary. An old server that is a primary
// again, or that the cut-over has left as a replica of port 0, offers no way back.
func IsDestination(s *observe.Server) bool {
	switch f := s.Fleet; {
	case !f.IsMoving() || s.IsPrimary() || s.InfoAt == 0 || s.Down():
		return false
	case f.FollowsOld():
		return !s.Hidden && !s.IsOld()
	}
	return s.IsOrigin() && s.Role == observe.RoleReplica && s.Upstream.Port != 0
}

// IsOfMove reports whether g was met on the way to the destination of a move. The old server's own links
// do not count, since the task sets them up.
func (g Gap) IsOfMove() bool {
	return g.Found() && IsDestination(g.To) && (g.From == nil || !g.From.IsOld())
}

// Cause returns the code of the warning that g would be outside a move.
func (g Gap) Cause() string { return g.cause().Code }

// AsMoveWarning returns the warning about gaps of a move, with the remedy for the first.
func AsMoveWarning(gaps ...Gap) (none warning.Warning) {
	if len(gaps) == 0 {
		return none
	}
	remedy := inOneClause(gaps[0].Warning().Parts().Remedy)
	return warning.MoveRehearsal.With(NextTask(gaps[0].To.Fleet), warning.List(gaps, ", ", Gap.String), remedy)
}

// MoveWarning warns of the gaps that the next task of a move would meet.
func (r *Rehearsal) MoveWarning() (none warning.Warning) {
	if !r.fleet.IsMoving() || r.fleet.Failover() != nil {
		return none
	}
	gaps := slices.DeleteFunc(r.Gaps(), func(g Gap) bool { return !g.IsOfMove() })
	return cmp.Or(AsMoveWarning(gaps...), r.unseenOrigin())
}

// unseenOrigin warns of an old server that follows the fleet, and that this sentinel cannot ask. No round finds that,
// since only servers that answer take part.
func (r *Rehearsal) unseenOrigin() (none warning.Warning) {
	f := r.fleet
	s := f.Replica(f.Config.MoveFrom)
	if s == nil || f.FollowsOld() || !s.AcknowledgesUnseen(unseenLasts) {
		return none
	}
	trouble := cmp.Or(s.Troubles[observe.Connecting], s.Troubles[observe.Pinging], s.Troubles[observe.AskingInfo])
	if !trouble.Found() {
		return none
	}
	parts := trouble.Parts()
	cause := "the old server " + name(s) + " follows the fleet, but for this sentinel it " + parts.Problem
	return warning.MoveRehearsal.With(NextTask(f), cause, inOneClause(parts.Remedy))
}

// inOneClause keeps a remedy whole for warning.Parse, which takes the last semicolon for its start.
func inOneClause(remedy string) string { return strings.ReplaceAll(remedy, "; ", ", or ") }
