package sim

import (
	"time"

	"valkey/configs"
	persist "valkey/server/persist/core"
	primary "valkey/server/primary/core"
)

// RDB saves of the simulated servers. The real persistence core decides when to save, and a server that restarts
// withOld gets the last saved file. Every server has the same save point, and keeps accepting writes after a failed
// save.

// saving holds a server's RDB file and the snapshot in progress, of which there is at most one.
type saving struct {
	schedule persist.Schedule
	// changes counts the changes since the last successful save.
	changes int64
	// saved is the content of the RDB file.
	saved snapshot

	making snapshot
	// busy is set while a snapshot is being written; the field making holds its content.
	busy bool
	// ends is when the snapshot in progress will be complete.
	ends time.Duration
	// copying is the full sync that the snapshot is for, or nil for a plain save.
	copying *primary.Copy

	// unsaved is how long the server has had unsaved changes while it was free to start a save.
	unsaved time.Duration
	// failed is set if the latest save failed.
	failed bool
}

var savePoints = []configs.SavePoint{{Seconds: 1, Changes: 1}}

const (
	// saveTick is how often the core checks whether a save is due.
	saveTick = persist.TickMs * time.Millisecond
	// snapshotMax is the longest time that a snapshot takes.
	snapshotMax = 50 * time.Millisecond
	// saveFailsOneIn makes one in this many save-point saves fail.
	saveFailsOneIn = 20
)

// toFile reports whether a snapshot is in progress that will become the RDB file.
func (v *saving) toFile() bool { return v.busy && (v.copying == nil || v.copying.ByFile) }

// save runs one tick of saving: it completes a snapshot that is due, and lets the core start the next.
func (s *server) save() {
	if s.busy && s.w.Now >= s.ends {
		s.endSnapshot()
	}
	if s.w.Now%saveTick < moment {
		s.decide(persist.SaveTick{})
		s.check.saves(s)
	}
}

// decide passes ev to the real persistence core, and carries out the resulting actions.
func (s *server) decide(ev persist.Event) {
	w := persist.World{Changes: s.changes, Busy: s.busy, Saving: s.busy, SavePoints: savePoints}
	for _, a := range s.schedule.Step(ev, w, s.clocks()) {
		switch a := a.(type) {
		case persist.Save:
			s.beginSnapshot(nil)
		case persist.DeductSaved:
			s.changes -= a.Changes
		}
	}
}

func (s *server) beginSnapshot(c *primary.Copy) {
	s.making = s.snapshot()
	s.busy = true
	s.copying = c
	s.ends = s.w.Now + s.w.Between(0, snapshotMax)
	if s.toFile() {
		s.unsaved = 0
		s.decide(persist.SaveTried{})
	}
}

func (s *server) endSnapshot() {
	c, toFile := s.copying, s.toFile()
	s.busy, s.copying = false, nil
	if toFile {
		outcome := persist.Failed
		if s.failed = c == nil && s.w.Chance(saveFailsOneIn); !s.failed {
			s.saved, outcome = s.making, persist.Succeeded
		}
		s.decide(persist.SaveEnded{Outcome: outcome})
	}
	if c != nil {
		s.feed(primary.Made{Copy: c})
		for _, r := range s.replicas {
			r.copied = r.copied || r.follower.Copy() == c && !c.ByFile
		}
	}
	s.feed(primary.Idle{})
}

// saves checks that a server starts to save its changes in time: after the one second of its save point, or five
// seconds after a failed save. The core counts whole seconds, which may add one more.
func (c *checker) saves(s *server) {
	if s.busy || s.data == s.saved.data {
		return
	}
	limit := 2 * time.Second
	if s.failed {
		limit = 6 * time.Second
	}
	s.unsaved += saveTick
	if s.unsaved > limit {
		c.fail(savesInTime, "%s has had changes for %v, and does not save them", s.addr(), s.unsaved)
	}
}
