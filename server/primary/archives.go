package primary

import (
	"cmp"
	"maps"
	"slices"

	"valkey/protocol/archival"
	"valkey/server/engine/change"
	"valkey/server/repl"
)

// toldArchives is what a primary has been told of archives outside the stream. It holds for one replication id, since
// the sentinels tell each new primary again.
type toldArchives struct {
	history string
	// expected has the Unix time at which the sentinels have named each place.
	expected map[uint64]int64
	// forgotten tells the sentinels to drop those places from this fleet's record. Another shard's may still have them.
	forgotten archival.Places
}

// current returns what was told under the present replication id, apart from the archives that the stream names.
func (as *Archivers) current() *toldArchives {
	t, h := &as.told, as.p.history
	if t.history != h.ID() {
		*t = toldArchives{history: h.ID(), expected: map[uint64]int64{}}
	}
	isStamped := func(place uint64) bool { return h.Stamp().Archive(place) != nil }
	maps.DeleteFunc(t.expected, func(place uint64, _ int64) bool { return isStamped(place) })
	t.forgotten = slices.DeleteFunc(t.forgotten, isStamped)
	return t
}

// ExpectArchives sets which archives a primary reports beside those that have reached it.
func (as *Archivers) ExpectArchives(places archival.Places) {
	t, expected := as.current(), map[uint64]int64{}
	for _, place := range places {
		expected[place] = cmp.Or(t.expected[place], as.p.Engine.Wall().Seconds())
	}
	t.expected = expected
}

// Archives returns the state of each known archive, and the places that were forgotten.
func (as *Archivers) Archives() (all []archival.State, forgotten archival.Places) {
	t, now := as.current(), as.p.Engine.Wall().Seconds()
	for _, a := range as.p.history.Stamp().Archives {
		s := archival.State{
			Place: a.Place, Offset: a.Offset, Newest: a.Newest, Age: max(now-cmp.Or(a.Newest, a.Began), 0),
			Verdict: archival.NoVerdict(),
		}
		if link := as.linkOf(a.Place); link != nil {
			s.Archiver, s.Verdict = link.Archiver.ID, link.Archiver.Verdict
		}
		all = append(all, s)
	}
	for _, place := range slices.Sorted(maps.Keys(t.expected)) {
		all = append(all, archival.State{
			Place: place, Age: max(now-t.expected[place], 0), Verdict: archival.NoVerdict(), IsUnheard: true,
		})
	}
	return all, t.forgotten
}

// ForgetArchives makes the fleet forget the archives that have no archiver, and returns their number.
func (as *Archivers) ForgetArchives() (int, error) {
	if !as.p.Engine.Changes.Allows(change.Message) || as.p.Engine.Busy() {
		return 0, errCannotForget
	}
	t := as.current()
	gone := slices.Sorted(maps.Keys(t.expected))
	clear(t.expected)
	known := as.p.history.Stamp().Archives
	var kept []repl.Archive
	for _, a := range known {
		if as.linkOf(a.Place) == nil {
			gone = append(gone, a.Place)
		} else {
			kept = append(kept, a)
		}
	}
	if len(kept) < len(known) {
		as.stamp(kept)
	}
	t.forgotten = append(t.forgotten, gone...)
	t.forgotten = t.forgotten[max(len(t.forgotten)-archival.PlacesMax, 0):]
	return len(gone), nil
}
