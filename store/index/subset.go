package index

import (
	"valkey/internal/slot"
	"valkey/store/mem"
)

// Hide excludes the given partitions from Shown, Scan, Gather, Random and Sample, replacing any earlier set; nil hides
// none. All other methods still see them. The index retains the set, which must not change.
func (x *Partitioned) Hide(partitions *slot.Set) {
	x.hidden, x.shown = partitions, nil
	if partitions == nil || len(x.states) == 1 {
		return
	}
	x.shown = append(x.shown, x.sizes...)
	for p := range partitions.All() {
		if n := x.states[p].count; n > 0 {
			x.shown.add(p, -n)
		}
	}
}

// Shown returns how many references are in partitions that are not hidden.
func (x *Partitioned) Shown() int { return x.visible().total() }

func (x *Partitioned) hides(partition int) bool { return x.shown != nil && x.hidden.Has(partition) }

func (x *Partitioned) visible() sizes {
	if x.shown != nil {
		return x.shown
	}
	return x.sizes
}

// count notes that a partition has grown by n references.
func (x *Partitioned) count(partition, n int) {
	x.sizes.add(partition, n)
	if x.shown != nil && !x.hidden.Has(partition) {
		x.shown.add(partition, n)
	}
}

// Selects reports whether hash belongs to one of the partitions in only. It is always true if only is nil or the index
// has a single partition.
func (x *Partitioned) Selects(only *slot.Set, hash uint64) bool { return x.selects(only, x.of(hash)) }

func (x *Partitioned) selects(only *slot.Set, partition int) bool {
	return only == nil || len(x.states) == 1 || only.Has(partition)
}

// GatherOf is Gather over the partitions in only (nil means all), hidden or not.
func (x *Partitioned) GatherOf(only *slot.Set, cursor uint64, n int, refs []mem.Ref) (gathered []mem.Ref, next uint64) {
	p, within := x.cut(cursor)
	if x.selects(only, p) {
		if refs, next = x.partition(p).Gather(within, n, refs); next != 0 {
			return refs, x.join(p, next)
		}
	}
	for at := x.sizes.before(p + 1); at < x.Len(); at = x.sizes.before(p + 1) {
		for p = x.sizes.find(at); p < len(x.states) && !x.selects(only, p); {
			p++
		}
		if p == len(x.states) {
			break
		}
		if x.states[p].count > 0 {
			return refs, uint64(p)
		}
	}
	return refs, 0
}

// Detach takes a partition away in one step, and returns it as an index of a single partition.
func (x *Partitioned) Detach(partition int) Partitioned {
	part := NewPartitioned(x.arena, x.hash, 1)
	if len(x.states) > 1 {
		part.states[0], x.states[partition] = x.states[partition], State{}
		part.count(0, part.states[0].count)
		x.count(partition, -part.Len())
	}
	return part
}

// Ahead reports whether a scan at cursor has yet to finish the given partition. within is the cursor at which to
// continue in that partition once it is detached.
func (x *Partitioned) Ahead(partition int, cursor uint64) (within uint64, ahead bool) {
	n, within := x.cut(cursor)
	if n == partition {
		return within, true
	}
	return 0, partition > n
}
