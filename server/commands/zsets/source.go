package zsets

import (
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/packed"
	"valkey/store/sets"
	"valkey/store/zsets"
)

// source is one input of a union, intersection or difference: a sorted set, or a plain set whose members all have the
// score 1.
type source struct {
	zset zsets.Set
	set  sets.Set
	// plain is set if the source is a plain set, held in the field set.
	plain  bool
	weight float64
	// counted is set by AGGREGATE COUNT, which treats every score as 1.
	counted bool
}

// open reads the key at argument i, which may be missing.
func (s *source) open(c *engine.Call, i int) error {
	s.weight = 1
	switch en := c.Read(c.Key(i)); {
	case !en.Exists(), en.Type() == store.ZSet:
		s.zset = zsets.Of(en)
	case en.Type() == store.Set:
		s.set, s.plain = sets.Of(en), true
	default:
		return engine.ErrWrongType
	}
	return nil
}

func (s *source) len() int {
	if s.plain {
		return s.set.Len()
	}
	return s.zset.Len()
}

// each yields the members with their scores until yield returns false.
func (s *source) each(yield func(member []byte, score float64) bool) {
	if s.plain {
		var room [packed.IntTextMax]byte
		for m := range s.set.Each {
			text := m.Text
			if m.IsNum {
				text = m.Append(room[:0])
			}
			if !yield(text, 1) {
				return
			}
		}
		return
	}
	var cur zsets.Cursor
	for cur.Seek(s.zset, 0, false); cur.Next(); {
		if !yield(cur.Member(), cur.Score()) {
			return
		}
	}
}

// find returns the score of a member.
func (s *source) find(member []byte) (score float64, ok bool) {
	if s.plain {
		return 1, s.set.Has(member)
	}
	return s.zset.Score(member)
}

// weighted multiplies a score by the source's weight. The float64 conversion forces the product to be rounded;
// otherwise the compiler could fuse it with a sum on some processors.
func (s *source) weighted(score float64) float64 {
	if s.counted {
		return s.weight
	}
	return float64(score * s.weight)
}
