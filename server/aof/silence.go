package aof

import (
	"cmp"
	"slices"
	"strings"

	"valkey/protocol/syncset"
)

// A replica's timestamps say when writes have reached it. While it was down or cut off, its primary may have taken
// writes that appear only later in its AOF, or in the base of the next one.

// silenceMax is how many seconds a connected replica may hear nothing from a primary that sentinels watch.
const silenceMax = 2

// contact follows, through the notes of an AOF, when its server has heard from a primary.
type contact struct {
	// last is the Unix time in the latest note, or 0 if that is a primary's. earlier is its previous value.
	last, earlier int64
	// led is the position in the latest note of a primary.
	led Position
	// follows is a position that the server had as a replica, at the walk's end or just after it. Otherwise it is zero.
	follows Position
}

// pass takes in notes from before the walk's end.
func (c *contact) pass(notes []Note) {
	for i := range notes {
		n := &notes[i]
		if n.Source.Heard != c.last {
			c.earlier, c.last = c.last, n.Source.Heard
		}
		if c.last == 0 {
			c.led, c.follows = n.Position, Position{}
		} else {
			c.follows = n.Position
		}
	}
}

// lookAhead takes in the notes after the walk's end, up to the first that follows the batch's command number next.
func (c *contact) lookAhead(notes []Note, next int) {
	for i := range notes {
		if notes[i].Source.Heard != 0 {
			c.follows = notes[i].Position
		}
		if notes[i].Before > next {
			return
		}
	}
}

// before returns the last contact before the second unix, or 0. One within that second may be the reconnection.
func (c *contact) before(unix int64) int64 {
	if c.last < unix {
		return c.last
	}
	return c.earlier
}

// silentSince returns the value of Point.SilentSince for w, a walk of the archive's AOF number i.
func (a *Archive) silentSince(i int, w *walk) int64 {
	resumed, follows := w.stoppedAt, w.contact.follows
	switch {
	case resumed != 0:
	case i+1 < len(a.generations):
		resumed = a.generations[i].until
		follows = cmp.Or(follows, a.generations[i+1].walk(0).contact.follows)
	default:
		resumed = max(w.until, w.contact.last+1)
	}
	since := max(w.stamp, a.start(i), w.contact.before(resumed))
	if follows.Source.Heard == 0 || resumed-since <= silenceMax {
		return 0
	}
	// A time after the server's return comes from a clock that was ahead.
	if forced := forcedOutAt(w.contact.led, follows); forced <= resumed {
		since = max(since, forced-1)
	}
	if since < w.until {
		return since
	}
	return 0
}

// forcedOutAt returns the Unix time at which FORCE gave the role of the primary at led to the history of next. It
// returns 0 unless next's ancestry shows that it had no write beyond led until then.
func forcedOutAt(led, next Position) int64 {
	number, _, _ := strings.Cut(led.Set, ";")
	set, err := syncset.ParseNumber(number)
	if err != nil {
		return 0
	}
	ancestry, err := syncset.ParseAncestry(next.Ancestry, syncset.Number{})
	if err != nil || !ancestry.Floor.Above(set) {
		return 0
	}
	forced := slices.IndexFunc(ancestry.Ends, func(end syncset.Position) bool { return end.Set == ancestry.Floor })
	if forced < 1 || (syncset.Position{Set: set, Offset: led.Offset}).Older(ancestry.Ends[forced-1]) {
		return 0
	}
	return int64(ancestry.Floor.Round / 1000) // Sentinels number a claim by their clock, in milliseconds.
}
