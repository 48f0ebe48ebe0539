package sim

import (
	"time"

	"valkey/configs"
	persist "valkey/server/persist/core"
	primary "valkey/server/primary/core"
)

// How servers save. The data server's own core decides when; a server that comes back with an older file has the one
// that was saved last. Every server has the same save point, and goes on taking writes after a save that failed.

// saving is a server's file, and the one snapshot that it makes at a time.
type saving struct {
	schedule persist.Schedule
	changes  int64    // that no save has seen
	saved    snapshot // the file

	making  snapshot
	busy    bool          // with that
	ends    time.Duration // then
	copying *primary.Copy // that it is for; nil if it is for the file alone

	unsaved time.Duration // for how long it could have begun to save what the file lacks
	failed  bool          // the latest save has
}

var savePoints = []configs.SavePoint{{Seconds: 1, Changes: 1}}

const (
	// saveTick is how often the core looks for a save that is due.
	saveTick = persist.TickMs * time.Millisecond
	// snapshotMax is how long a snapshot takes.
	snapshotMax = 50 * time.Millisecond
	// saveFailsOneIn is how many saves of a save point there are for one that fails.
	saveFailsOneIn = 20
)

// toFile tells whether the snapshot that is being made becomes the file.
func (v *saving) toFile() bool { return v.busy && (v.copying == nil || v.copying.ByFile) }

// save is what saving does in a moment.
func (s *server) save() {
	if s.busy && s.w.Now >= s.ends {
		s.endSnapshot()
	}
	if s.w.Now%saveTick < moment {
		s.decide(persist.SaveTick{})
		s.check.saves(s)
	}
}

// decide has the rules of saving decide, and does what they say.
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

// saves holds that a server begins to save what its file lacks: when the second of its save point is over, or five
// after a save that failed. The rules count whole seconds, which may cost one more.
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
