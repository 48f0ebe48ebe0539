package geo

import (
	"math"
	"slices"
	"sync"
)

// found is a member that a search has found.
type found struct {
	// distance is the distance from the search's center, in metres.
	distance float64
	score    float64
	// from and to locate the member's name in ranking.names. from+to grows with each member added, so it also breaks ties
	// between equal distances.
	from, to int
}

// ranking collects the members that a search finds. With a COUNT, it discards those that cannot make the result as it
// goes.
type ranking struct {
	order order
	// count is the most members that the result may have.
	count int
	list  []found
	names []byte

	// full is set once members have been discarded.
	full bool
	// worst is the distance of the lowest-ranked member that remained when surplus members were last discarded. It is
	// valid only if full is set.
	worst float64
	// bracket holds a lower and an upper bound on the haversine of the distance worst.
	bracket haversine
}

// rankings pools the buffers of small searches, for which allocation would take as long as the search itself.
var rankings = sync.Pool{New: func() any { return new(ranking) }}

func (r *ranking) release() {
	const membersMax, nameBytesMax = 4 << 10, 128 << 10
	if cap(r.list) <= membersMax && cap(r.names) <= nameBytesMax {
		rankings.Put(r)
	}
}

func newRanking(s *search) *ranking {
	r := rankings.Get().(*ranking)
	*r = ranking{order: s.order, count: math.MaxInt, list: r.list[:0], names: r.names[:0]}
	if s.count > 0 {
		r.count = int(s.count)
	}
	if s.order == unsorted && s.count > 0 && !s.any {
		r.order = nearest
	}
	return r
}

func (r *ranking) name(f found) []byte { return r.names[f.from:f.to] }

func (r *ranking) add(distance, score float64, name []byte) {
	if r.full && !r.before(distance, r.worst) {
		return
	}
	if len(r.list) == cap(r.list) { // Double the capacity; append would add only a quarter.
		r.list = slices.Grow(r.list, max(len(r.list), 16))
	}
	from := len(r.names)
	r.names = append(r.names, name...)
	r.list = append(r.list, found{distance, score, from, len(r.names)})
	if len(r.list)/2 > r.count {
		r.sort()
		r.full, r.worst = true, r.list[r.count-1].distance
		r.bracket = haversineOf(r.worst)
	}
}

// excludes reports whether a member certainly ranks too low for the result, given h, the bounds on the haversine of its
// distance.
func (r *ranking) excludes(h haversine) bool {
	if r.order == farthest {
		return r.full && h.below(r.bracket)
	}
	return r.full && r.bracket.below(h)
}

// before reports whether distance a ranks before distance b.
func (r *ranking) before(a, b float64) bool {
	if r.order == farthest {
		return a > b
	}
	return a < b
}

// sort orders the list and truncates it to count members.
func (r *ranking) sort() {
	if r.order != unsorted {
		slices.SortFunc(r.list, func(a, b found) int {
			switch {
			case a.distance == b.distance:
				return (a.from + a.to) - (b.from + b.to)
			case r.before(a.distance, b.distance):
				return -1
			}
			return 1
		})
	}
	r.list = r.list[:min(len(r.list), r.count)]
}
