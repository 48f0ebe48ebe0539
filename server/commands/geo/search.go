package geo

import (
	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/tree"
	"valkey/store/zsets"
)

// order is the sort order of a search's result.
type order uint8

const (
	unsorted order = iota
	nearest
	farthest
)

// search holds the shape to search and the options for replying with or storing the result.
type search struct {
	shape
	order order
	// count is the COUNT option; 0 means no limit.
	count int64
	// any is the ANY option: stop at the first count matches instead of finding the nearest.
	any bool

	withDistance, withHash, withPosition bool

	// storeAt is the index of the argument that names the destination key, or 0 if the result is not stored.
	storeAt       int
	storeDistance bool
	event         string
}

// run adds the members of set that lie within the shape to best.
func (s *search) run(set zsets.Set, best *ranking) {
	g := s.gauge()
	measures := best.order != unsorted || s.withDistance || s.storeDistance
	var cur zsets.Cursor
	var room [cellsMax]scores
	for _, r := range s.cover(room[:0]) {
		for cur.SeekBound(set, tree.ScoreBound(r.from, false)); cur.Next(); {
			score := cur.Score()
			if score >= r.to {
				break
			}
			p := pointOf(score)
			direct, across := g.bracket(p)
			if best.excludes(direct) || !g.has(p, direct, across) {
				continue
			}
			metres := 0.0
			if measures {
				metres = g.distance(p)
			}
			best.add(metres, score, cur.Member())
			if s.any && len(best.list) == best.count {
				return
			}
		}
	}
}

// finish runs the search, and replies with the result or stores it.
func (s *search) finish(c *engine.Call, set zsets.Set) {
	best := newRanking(s)
	defer best.release()
	if set.Len() > 0 {
		s.run(set, best)
	}
	best.sort()
	list := best.list
	if s.storeAt == 0 {
		s.reply(c.Reply, best)
		return
	}
	w := c.WriteAny(c.Key(s.storeAt))
	changes := len(list) > 0 || w.Exists()
	w.Result(kind, func(ed *store.Edit) {
		var g zsets.Gathering
		g.Begin(ed, len(list))
		for _, f := range list {
			score, _ := g.Score(best.name(f))
			*score = f.score
			if s.storeDistance {
				*score = f.distance / s.unit
			}
		}
		g.End(true)
	}, configs.NotifyZset, s.event)
	// Replicate the result, not the command, since a Valkey replica could compute a different one: the C library's sine
	// can differ in the last bit, and Valkey misses members at the edges of the map.
	if changes {
		w.EffectAsResult()
	}
	c.Reply.Int(int64(len(list)))
}

func (s *search) reply(w *resp.Writer, best *ranking) {
	parts := 1
	for _, with := range []bool{s.withDistance, s.withHash, s.withPosition} {
		if with {
			parts++
		}
	}
	w.Array(len(best.list))
	for _, f := range best.list {
		if parts > 1 {
			w.Array(parts)
		}
		w.Bulk(best.name(f))
		if s.withDistance {
			replyDistance(w, f.distance/s.unit)
		}
		if s.withHash {
			w.Int(int64(f.score))
		}
		if s.withPosition {
			replyPosition(w, pointOf(f.score))
		}
	}
}
