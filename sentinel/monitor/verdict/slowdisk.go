package verdict

import (
	"time"

	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// slowDisk is the state for a planned failover away from a primary whose slow disk delays every write in strict mode.
// Once that server is a replica, it can be dropped from the in-sync set.
type slowDisk struct {
	turn       Turn
	restsUntil time.Duration
}

// leavesForSlowDisk reports whether this sentinel should now begin a hand-over because the disk of primary is slow, and
// logs a warning if so.
func (j *Judge) leavesForSlowDisk(primary *observe.Server) bool {
	f, slow := j.Fleet, &j.slowDisk
	healthy := j.Owner.Situation.Promised() && j.Owner.Leased() && primary.Up() && !primary.Down()
	permitted := f.Now >= slow.restsUntil && !j.Pauses.Hold() && !j.Outsiders.Rival().Found()
	if !slow.turn.Come(f, healthy && permitted && j.fasterWithout(primary), 0) {
		return false
	}
	f.Warn(warning.SlowPrimaryLeaves.With().About(primary.Label()))
	return true
}

// fasterWithout reports whether every replica that could be promoted has a much faster disk than the primary, and
// enough of them are in sync to serve without it.
func (j *Judge) fasterWithout(primary *observe.Server) bool {
	fast := 0
	for _, r := range j.Fleet.Replicas {
		switch {
		case r.Down() || !r.LinkUp || j.Owner.Exclusion(r) != "":
		case !r.Profile.SyncsMuchFaster(&primary.Profile):
			return false
		default:
			fast++
		}
	}
	return fast > primary.MinSync && j.Chooser.Choose(0, false).Best != nil
}
