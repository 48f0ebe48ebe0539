package geo

import (
	"math"
	"slices"
	"sync"
)

// found is a member that a search has found.
type found struct {
	distance float64 // in metres
	score    float64
	from, to int // of its name in ranking.names; from+to rises with each member, which orders equal distances
}

// ranking collects what a search finds. When only the first few are wanted, it drops the others as it goes.
type ranking struct {
	order order
	count int // how many are wanted
	list  []found
	names []byte

	full    bool      // some were dropped
	worst   float64   // then, the distance of the last one that was kept
	bracket haversine // of worst
}

// rankings keeps the memory of small searches, which would take as long to allocate as they take to run.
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
	if len(r.list) == cap(r.list) { // double it, where append would add a quarter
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

// excludes reports whether a member at a distance is certainly not among the wanted ones.
func (r *ranking) excludes(h haversine) bool {
	if r.order == farthest {
		return r.full && h.below(r.bracket)
	}
	return r.full && r.bracket.below(h)
}

// before reports whether one distance ranks before another.
func (r *ranking) before(a, b float64) bool {
	if r.order == farthest {
		return a > b
	}
	return a < b
}

// sort puts the list in order and cuts it to the wanted length.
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
