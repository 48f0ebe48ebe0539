package ptable

import (
	"math"

	"valkey/store/block"
	"valkey/store/mem"
)

// A segment with deadlines records the earliest deadline, in seconds, of each of its buckets and of each group of
// groupSlots buckets. That costs about half a byte per element, and lets Due skip blocks in which nothing has expired.
const (
	groupBits  = 5
	groupSlots = 1 << groupBits

	never      = math.MaxUint32
	secondsMax = never - 1
)

func dueBytes(slots uint64) int { return int(slots+(slots+groupSlots-1)/groupSlots) * 4 }

// secondOf converts a deadline to seconds. One beyond secondsMax is clamped, which only causes needless checks.
func secondOf(deadline int64) uint32 {
	if deadline == block.NoDeadline {
		return never
	}
	return uint32(min(deadline/1000, secondsMax))
}

func (t *Table) dueAt(sg *segment, i uint64) *uint32 {
	p := mem.At[[2]uint32](t.a, sg.due+mem.Ref(i/2))
	return &p[i&1]
}

// setDue records the earliest deadline of k, the block of bucket n, and updates those of its group and segment.
func (t *Table) setDue(rt *root, n uint64, k block.Block) {
	number := n >> segmentBits
	sg := t.segment(rt, number)
	slots := rt.slotsOf(number)
	i := n & (segmentSlots - 1)
	if i >= slots {
		return
	}
	at := uint32(never)
	if k.Special() {
		at = secondOf(k.Earliest())
	}
	if sg.due == 0 {
		if at == never {
			return
		}
		sg.due = t.take(rt, dueBytes(slots))
		rt.timed++
		for i := range uint64(dueBytes(slots) / 4) {
			*t.dueAt(sg, i) = never
		}
	}
	p, group := t.dueAt(sg, i), t.dueAt(sg, slots+i>>groupBits)
	was := *p
	*p = at
	if at <= was {
		*group = min(*group, at)
		sg.earliest = min(sg.earliest, at)
		return
	}
	if was == *group { // This bucket may have been the only one with its group's earliest deadline.
		first := i &^ (groupSlots - 1)
		*group = t.earliest(sg, first, min(first+groupSlots, slots))
	}
	if was == sg.earliest {
		if sg.earliest = t.earliest(sg, slots, slots+(slots+groupSlots-1)/groupSlots); sg.earliest == never {
			t.dropDue(rt, number)
		}
	}
}

func (t *Table) earliest(sg *segment, from, to uint64) uint32 {
	at := uint32(never)
	for ; from < to; from++ {
		at = min(at, *t.dueAt(sg, from))
	}
	return at
}

func (t *Table) dropDue(rt *root, n uint64) {
	if sg := t.segment(rt, n); sg.due != 0 {
		t.give(rt, sg.due, dueBytes(rt.slotsOf(n)))
		sg.due, sg.earliest = 0, never
		rt.timed--
	}
}

// Volatile reports whether any element has a deadline.
func (t *Table) Volatile() bool { return t.root().timed > 0 }

// Earliest returns the earliest deadline of all elements, rounded down to a second, in milliseconds, or
// block.NoDeadline. It reads one record per segment, that is, per 8,000 elements or so.
func (t *Table) Earliest() int64 {
	rt := t.root()
	at := uint32(never)
	for n := range uint64(rt.segments) {
		at = min(at, t.segment(rt, n).earliest)
	}
	if at == never {
		return block.NoDeadline
	}
	return int64(at) * 1000
}

// dueBlocksPerElement limits the blocks that Due examines, per element requested. A limit is needed because blocks with
// a deadline in the current second may have nothing expired yet.
const dueBlocksPerElement = 4

// Due emits up to limit elements whose deadline is at or before now, in milliseconds. It resumes where the last call
// stopped, and reports whether it has stopped before the end of the table. Once it has reached the end, it emits
// nothing more until now changes. emit must not change the table.
func (t *Table) Due(now int64, limit int, emit func(block.Element)) (more bool) {
	rt := t.root()
	if rt.dueNext == 0 && rt.dueDoneMs == uint32(now) {
		return false
	}
	second := secondOf(max(now, 0))
	blocks := limit * dueBlocksPerElement
	for n := t.nextDue(rt, uint64(rt.dueNext), second); n < rt.buckets; n = t.nextDue(rt, n+1, second) {
		rt.dueNext = uint32(n)
		blocks--
		if blocks < 0 {
			return true
		}
		k := t.block(rt, *t.slot(rt, n))
		for e := range k.Each {
			if e.Deadline == block.NoDeadline || e.Deadline > now {
				continue
			}
			limit--
			if limit < 0 {
				return true
			}
			emit(e)
		}
	}
	rt.dueNext, rt.dueDoneMs = 0, uint32(now)
	return false
}

// nextDue returns the first bucket from n on that has a deadline in or before the given second. If there is none, the
// result is at least rt.buckets.
func (t *Table) nextDue(rt *root, n uint64, second uint32) uint64 {
	for n < rt.buckets {
		number, i := n>>segmentBits, n&(segmentSlots-1)
		switch sg := t.segment(rt, number); {
		case sg.earliest > second:
			n += segmentSlots - i
		case *t.dueAt(sg, rt.slotsOf(number)+i>>groupBits) > second:
			n += groupSlots - i%groupSlots
		case *t.dueAt(sg, i) > second:
			n++
		default:
			return n
		}
	}
	return n
}
