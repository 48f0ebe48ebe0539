//go:build cgo

package modhost

import (
	"bytes"
	"math"

	"valkey/store"
	"valkey/store/tree"
	"valkey/store/zsets"
)

// The flags of ZsetAdd and ZsetIncrby. The module passes conditions in, and gets the outcome back in the same variable.
const (
	zaddOnlyOld = 1 << iota
	zaddOnlyNew
	zaddAdded
	zaddUpdated
	zaddRefused
	zaddOnlyGreater
	zaddOnlyLess
)

func apiZsetAdd(k *Key, score float64, member *String, flags *int32) error {
	return k.putScore(score, false, member.bytes(), flags, nil)
}

func apiZsetIncrby(k *Key, by float64, member *String, flags *int32, result *float64) error {
	return k.putScore(by, true, member.bytes(), flags, result)
}

func (k *Key) putScore(score float64, relative bool, member []byte, flags *int32, result *float64) error {
	en, err := k.toFill(store.ZSet)
	if err != nil {
		return errFailed
	}
	var conditions int32
	if flags != nil {
		conditions, *flags = *flags, 0
	}
	has := func(condition int32) bool { return conditions&condition != 0 }
	at, outcome := zsets.Of(en).Find(member), int32(zaddAdded)
	if at.Found && relative && !has(zaddOnlyNew) {
		score += at.Score
	}
	switch {
	case math.IsNaN(score):
		return errFailed
	case !at.Found && has(zaddOnlyOld),
		at.Found && (has(zaddOnlyNew) || has(zaddOnlyGreater) && score <= at.Score || has(zaddOnlyLess) && score >= at.Score):
		setOptional(flags, zaddRefused)
		return nil
	case at.Found:
		outcome = zaddUpdated
	}
	setOptional(result, score)
	if at.Found && score == at.Score {
		return nil
	}
	w := k.write()
	ed := w.Edit(zsets.Kind{})
	if zsets.Expect(ed, 1, len(member)) {
		at = zsets.Set{Value: ed.Value()}.Find(member)
	}
	zsets.Put(ed, &at, member, score)
	w.Noted(0)
	setOptional(flags, outcome)
	return nil
}

func apiZsetRem(k *Key, member *String, deleted *int32) error {
	en, err := k.toFill(store.ZSet)
	if err != nil {
		return errFailed
	}
	at := zsets.Of(en).Find(member.bytes())
	setOptional(deleted, cBool(at.Found))
	if at.Found {
		w := k.write()
		zsets.Remove(w.Edit(zsets.Kind{}), &at)
		w.Noted(0)
	}
	return nil
}

func apiZsetScore(k *Key, member *String, score *float64) error {
	if en, err := k.toRead(store.ZSet); err == nil {
		if found, ok := zsets.Of(en).Score(member.bytes()); ok {
			*score = found
			return nil
		}
	}
	return errFailed
}

// memberRange is an iterator over a range of a sorted set. It keeps a copy of the current member, so the set may change
// meanwhile.
type memberRange struct {
	zsets.Range
	byMember bool

	member []byte
	score  float64
	rank   int
	// ended is true once a step has found no member.
	ended bool
}

func (r *memberRange) ranks(s zsets.Set) (from, to int) {
	if r.byMember {
		return s.LexRanks(&r.Range, zsets.All)
	}
	return s.Ranks(&r.Range, zsets.All)
}

func (r *memberRange) moveTo(s zsets.Set, rank int) {
	var c zsets.Cursor
	c.Seek(s, rank, false)
	c.Next()
	r.member = append(r.member[:0], c.Member()...)
	r.score = c.Score()
	r.rank = rank
}

// startRange starts an iterator at one end of a range. If the range is empty, the key is left without an iterator.
func (k *Key) startRange(r *memberRange, last bool) error {
	en, err := k.toRead(store.ZSet)
	if err != nil {
		return errFailed
	}
	s := zsets.Of(en)
	from, to := r.ranks(s)
	k.members = nil
	if from == to {
		return nil
	}
	if last {
		from = to - 1
	}
	r.moveTo(s, from)
	k.members = r
	return nil
}

func scoreRange(least, most float64, withoutLeast, withoutMost bool) *memberRange {
	return &memberRange{
		Range: zsets.Range{Min: tree.ScoreBound(least, withoutLeast), Max: tree.ScoreBound(most, !withoutMost)},
	}
}

func apiZsetFirstInScoreRange(k *Key, least, most float64, withoutLeast, withoutMost bool) error {
	return k.startRange(scoreRange(least, most, withoutLeast, withoutMost), false)
}

func apiZsetLastInScoreRange(k *Key, least, most float64, withoutLeast, withoutMost bool) error {
	return k.startRange(scoreRange(least, most, withoutLeast, withoutMost), true)
}

func (k *Key) startMemberRange(least, most *String, last bool) error {
	low, lowOK := zsets.ParseMemberBound(bytes.Clone(least.bytes()), false)
	high, highOK := zsets.ParseMemberBound(bytes.Clone(most.bytes()), true)
	if !lowOK || !highOK {
		apiZsetRangeStop(k)
		return errFailed
	}
	return k.startRange(&memberRange{Range: zsets.Range{Min: low, Max: high}, byMember: true}, last)
}

func apiZsetFirstInLexRange(k *Key, least, most *String) error {
	return k.startMemberRange(least, most, false)
}
func apiZsetLastInLexRange(k *Key, least, most *String) error {
	return k.startMemberRange(least, most, true)
}

func apiZsetRangeStop(k *Key) {
	if k != nil {
		k.members = nil
	}
}

// walkedSet returns the key's sorted set, and false if no iterator has been started.
func (k *Key) walkedSet() (s zsets.Set, ok bool) {
	en, err := k.toRead(store.ZSet)
	if err != nil || k.members == nil {
		return s, false
	}
	return zsets.Of(en), true
}

func apiZsetRangeEndReached(k *Key) bool {
	_, ok := k.walkedSet()
	return !ok || k.members.ended
}

func apiZsetRangeCurrentElement(k *Key, score *float64) *String {
	if _, ok := k.walkedSet(); !ok {
		return nil
	}
	setOptional(score, k.members.score)
	return newString(k.ctx, k.members.member)
}

func apiZsetRangeNext(k *Key) bool { return k.stepRange(1) }
func apiZsetRangePrev(k *Key) bool { return k.stepRange(-1) }

func (k *Key) stepRange(by int) bool {
	s, ok := k.walkedSet()
	if !ok {
		return false
	}
	r := k.members
	next := r.rank + min(by, 0) // If the current member has been removed, its successor has taken its rank.
	if rank, score, exists := s.Rank(r.member); exists && score == r.score {
		next = rank + by
	}
	if from, to := r.ranks(s); next < from || next >= to {
		r.ended = true
		return false
	}
	r.moveTo(s, next)
	return true
}
