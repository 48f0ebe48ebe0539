package tasks

import (
	"slices"

	"valkey/internal/slot"
)

// share is one shard's set of slots, as input for planning moves.
type share struct {
	name  string
	slots slot.Set
	// leaving marks a shard that must end up without slots.
	leaving bool
}

// transfer is a planned move of slots from one shard to another.
type transfer struct {
	from, to string
	slots    *slot.Set
}

// planTransfers plans moves that hand the slots of the leaving shards to those that have the fewest. If level is set,
// it also equalizes the shares. It moves as few slots as possible. At least one shard must not be leaving.
func planTransfers(shares []share, level bool) (transfers []transfer) {
	shares = slices.Clone(shares)
	quotas := quotasOf(shares, level)
	for to := range shares {
		for from := range shares {
			source, target := &shares[from], &shares[to]
			count := min(source.slots.Len()-quotas[from], quotas[to]-target.slots.Len())
			if count > 0 {
				transfers = append(transfers, transfer{source.name, target.name, source.give(target, count)})
			}
		}
	}
	return transfers
}

// quotasOf returns how many slots each shard is to have.
func quotasOf(shares []share, level bool) []int {
	quotas, spare := make([]int, len(shares)), 0
	var staying []int
	for i := range shares {
		if shares[i].leaving {
			spare += shares[i].slots.Len()
		} else {
			quotas[i] = shares[i].slots.Len()
			staying = append(staying, i)
		}
	}
	byQuota := func(a, b int) int { return quotas[a] - quotas[b] }
	for range spare {
		quotas[slices.MinFunc(staying, byQuota)]++
	}
	for level {
		least, most := slices.MinFunc(staying, byQuota), slices.MaxFunc(staying, byQuota)
		if quotas[most]-quotas[least] <= 1 {
			break
		}
		quotas[most]--
		quotas[least]++
	}
	return quotas
}

// give moves count slots from s to target, and returns them.
func (s *share) give(target *share, count int) *slot.Set {
	given := new(slot.Set)
	for count > 0 {
		r := s.nextRange(&target.slots, count)
		for n := r.First; n <= r.Last; n++ {
			s.slots.Remove(n)
			target.slots.Add(n)
			given.Add(n)
		}
		count -= lengthOf(r)
	}
	return given
}

// nextRange chooses up to count of s's slots to give to target, so that both keep few ranges. It prefers a range that
// starts right after one of target's: slots move in ascending order, so that continues an interrupted move.
func (s *share) nextRange(target *slot.Set, count int) slot.Range {
	const follows, precedes, apart = 0, 1, 2
	place := func(r slot.Range) int {
		switch {
		case r.First > 0 && target.Has(r.First-1):
			return follows
		case r.Last+1 < slot.Count && target.Has(r.Last+1):
			return precedes
		}
		return apart
	}
	r := slices.MinFunc(s.slots.Ranges(), func(a, b slot.Range) int {
		if place(a) != place(b) {
			return place(a) - place(b)
		}
		return lengthOf(a) - lengthOf(b)
	})
	if place(r) == follows {
		r.Last = min(r.Last, r.First+count-1)
	} else {
		r.First = max(r.First, r.Last-count+1)
	}
	return r
}

func lengthOf(r slot.Range) int { return r.Last - r.First + 1 }

// A chunk is the set of slots moved by one CLUSTER MIGRATESLOTS. These limits bound the work that an interruption
// wastes, and the share of the keys whose writes are paused at once.
const (
	chunkSlotsMax = 1024
	chunkBytesMax = 64 << 20
)

// slotSizes estimates the bytes in each slot of a shard.
type slotSizes [slot.Count]int64

func (z *slotSizes) of(slots *slot.Set) (bytes int64) {
	for n := range slots.All() {
		bytes += z[n]
	}
	return bytes
}

// chunks splits slots into chunks, in ascending order. A slot larger than chunkBytesMax is a chunk by itself.
func (z *slotSizes) chunks(slots *slot.Set) (chunks []*slot.Set) {
	var count, bytes int64
	for n := range slots.All() {
		if len(chunks) == 0 || count == chunkSlotsMax || bytes+z[n] > chunkBytesMax {
			chunks = append(chunks, new(slot.Set))
			count, bytes = 0, 0
		}
		chunks[len(chunks)-1].Add(n)
		count++
		bytes += z[n]
	}
	return chunks
}
