package geo

import (
	"bytes"
	"cmp"
	"slices"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/tree"
	"valkey/store/zsets"
)

// order is how what was found is sorted.
type order uint8

const (
	unsorted order = iota
	nearest
	farthest
)

// search is a search with what becomes of its result.
type search struct {
	shape
	order order
	count int64 // 0 for all
	any   bool  // as many as count will do, not the nearest

	withDistance, withHash, withPosition bool

	storeAt       int // the argument that names the key for the result, 0 for none
	storeDistance bool
	event         string
}

// found is a member that a search has found.
type found struct {
	name     []byte
	score    float64
	position point
	distance float64 // in metres
}

// run searches a sorted set.
func (s *search) run(set zsets.Set) []found {
	var list []found
	names := bytes.Buffer{}
	for _, r := range s.cover() {
		var cur zsets.Cursor
		from, to := set.Ranks(&zsets.Range{Min: tree.ScoreBound(r.from, false), Max: tree.ScoreBound(r.to, false)})
		for cur.Seek(set, from, false); from < to && cur.Next(); from++ {
			f := found{score: cur.Score()}
			f.position = pointOf(f.score)
			var ok bool
			if f.distance, ok = s.has(f.position); !ok {
				continue
			}
			f.name = keep(&names, cur.Member())
			if list = append(list, f); s.any && int64(len(list)) == s.count {
				return s.sorted(list)
			}
		}
	}
	return s.sorted(list)
}

// keep copies a name, which dies with the next step of a cursor.
func keep(names *bytes.Buffer, name []byte) []byte {
	if names.Available() < len(name) {
		*names = bytes.Buffer{} // names that were kept stay where they are
		names.Grow(max(len(name), namesRoom))
	}
	from := names.Len()
	names.Write(name)
	return names.Bytes()[from:names.Len():names.Len()]
}

// namesRoom is the memory for names that is asked for at a time.
const namesRoom = 4 << 10

func (s *search) sorted(list []found) []found {
	switch {
	case s.order == nearest, s.order == unsorted && s.count > 0 && !s.any:
		slices.SortStableFunc(list, func(a, b found) int { return cmp.Compare(a.distance, b.distance) })
	case s.order == farthest:
		slices.SortStableFunc(list, func(a, b found) int { return cmp.Compare(b.distance, a.distance) })
	}
	if s.count > 0 {
		list = list[:min(int64(len(list)), s.count)]
	}
	return list
}

// finish replies the result or stores it.
func (s *search) finish(c *engine.Call, set zsets.Set) {
	var list []found
	if set.Len() > 0 {
		list = s.run(set)
	}
	if s.storeAt == 0 {
		s.reply(c.Reply, list)
		return
	}
	w := c.WriteAny(c.Key(s.storeAt))
	changes := len(list) > 0 || w.Exists()
	w.Result(kind, func(ed *store.Edit) {
		g := zsets.Gather(ed, len(list))
		for _, f := range list {
			score, _ := g.Score(f.name)
			if *score = f.score; s.storeDistance {
				*score = f.distance / s.unit
			}
		}
		g.End(true)
	}, configs.NotifyZset, s.event)
	if changes { // another server's sines differ in their last bit, and Valkey misses members at the edges of the map
		w.EffectAsResult()
	}
	c.Reply.Int(int64(len(list)))
}

func (s *search) reply(w *resp.Writer, list []found) {
	parts := 1
	for _, with := range []bool{s.withDistance, s.withHash, s.withPosition} {
		if with {
			parts++
		}
	}
	w.Array(len(list))
	for _, f := range list {
		if parts > 1 {
			w.Array(parts)
		}
		w.Bulk(f.name)
		if s.withDistance {
			replyDistance(w, f.distance/s.unit)
		}
		if s.withHash {
			w.Int(int64(f.score))
		}
		if s.withPosition {
			replyPosition(w, f.position)
		}
	}
}
