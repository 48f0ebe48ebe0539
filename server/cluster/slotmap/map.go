// Package slotmap decides which slots a shard of a strict cluster serves. The answer is the shard's map, which is part
// of its data: every change is a record in the replication stream, so the map survives whatever the keys survive.
//
// A slot's version grows by one with each move. A move of slots 0-99 from shard S to shard T leaves these entries:
//
//	             S              T
//	before       owned 3        absent 0
//	copied       owned 3        prepared 4 from S
//	decided      given 4 to T   prepared 4 from S
//	ended        given 4 to T   owned 4
//
// A shard moves on to a row of this table only once the other shard's whole in-sync set has the row above on disk.
// Package slotjob does that while the move's connection lasts. After any interruption, [Rules] has T ask S for its map.
//
// Start reading at map.go, then rules.go. ../shard/DESIGN.md has the reasons.
package slotmap

import (
	"iter"
	"slices"
	"strings"

	"valkey/internal/slot"
)

// State is a shard's relation to a slot.
type State uint8

// The states of a slot in a shard's map.
const (
	Absent     State = iota // The shard has no keys of the slot.
	Owned                   // The shard serves the slot.
	Prepared                // The shard has all keys of the slot from Entry.Peer, which may or may not have given it up.
	Given                   // The shard has given the slot to Entry.Peer, and dropped its keys.
	Superseded              // Entry.Peer's map has a newer version of the slot. The keys are kept, but hidden.
)

// Entry is what a map says of one slot.
type Entry struct {
	State   State
	Version uint64
	Peer    string // Peer is the ID of another shard, or empty in the states Absent and Owned.
}

// reached returns the highest version that the entry proves the slot to have had. The version of a [Prepared] entry
// does not count, since the source shard may never give the slot up.
func (e Entry) reached() uint64 {
	if e.State == Prepared {
		return e.Version - 1
	}
	return e.Version
}

// Run is a range of slots with equal entries.
type Run struct {
	slot.Range
	Entry
}

// Record is a change of a shard's slot map. A record with no Runs (slot ranges) changes nothing, but still makes the
// shard's servers fsync.
type Record struct {
	Shard string
	Runs  []Run // Runs ascend and do not overlap.
}

// add appends run, whose slots must be higher than all in r. It merges run into the last one if possible.
func (r *Record) add(run Run) {
	if n := len(r.Runs); n > 0 && r.Runs[n-1].Entry == run.Entry && r.Runs[n-1].Last+1 == run.First {
		r.Runs[n-1].Last = run.Last
		return
	}
	r.Runs = append(r.Runs, run)
}

// Slots returns the slots that the record puts into any of the given states.
func (r Record) Slots(states ...State) *slot.Set {
	var ranges []slot.Range
	for _, run := range r.Runs {
		if slices.Contains(states, run.State) {
			ranges = append(ranges, run.Range)
		}
	}
	return slot.SetOf(ranges...)
}

// Dropped returns the slots whose keys must be deleted when the record is applied. Nothing else deletes the keys of a
// slot that the map holds.
func (r Record) Dropped() *slot.Set { return r.Slots(Given, Absent) }

// Map has an entry for every slot. It is immutable.
type Map struct {
	// Record has an entry for every slot, stored as ranges (runs).
	Record

	Owned, Prepared, Superseded *slot.Set
}

var allSlots = slot.Range{First: 0, Last: slot.Count - 1}

// Apply returns the map that results from applying r to m. If m is nil or belongs to another shard, it counts as empty.
func (m *Map) Apply(r Record) *Map {
	if m == nil || m.Shard != r.Shard {
		m = &Map{Record: Record{Runs: []Run{{Range: allSlots}}}}
	} else if len(r.Runs) == 0 {
		return m
	}
	next := Record{Shard: r.Shard}
	from := 0
	keepUpTo := func(last int) {
		for old := range m.within(slot.Range{First: from, Last: last}) {
			next.add(old)
		}
	}
	for _, run := range r.Runs {
		keepUpTo(run.First - 1)
		next.add(run)
		from = run.Last + 1
	}
	keepUpTo(slot.Count - 1)
	return &Map{next, next.Slots(Owned), next.Slots(Prepared), next.Slots(Superseded)}
}

// Of returns the map that results from applying r to an empty map.
func Of(r Record) *Map { return (*Map)(nil).Apply(r) }

// index returns the index in m.Runs of the run that contains slot n.
func (m *Map) index(n int) int {
	i, _ := slices.BinarySearchFunc(m.Runs, n, func(r Run, n int) int { return r.Last - n })
	return i
}

// At returns the entry of a slot.
func (m *Map) At(n int) Entry { return m.Runs[m.index(n)].Entry }

// within yields the map's runs that overlap r, clipped to r. r may be empty.
func (m *Map) within(r slot.Range) iter.Seq[Run] {
	return func(yield func(Run) bool) {
		for i := m.index(r.First); r.First <= r.Last && i < len(m.Runs) && m.Runs[i].First <= r.Last; i++ {
			run := m.Runs[i]
			run.First, run.Last = max(run.First, r.First), min(run.Last, r.Last)
			if !yield(run) {
				return
			}
		}
	}
}

// beside splits runs wherever m's entry changes, and yields each piece together with m's entry for its slots.
func (m *Map) beside(runs []Run) iter.Seq2[Run, Entry] {
	return func(yield func(Run, Entry) bool) {
		for _, run := range runs {
			for own := range m.within(run.Range) {
				if !yield(Run{own.Range, run.Entry}, own.Entry) {
					return
				}
			}
		}
	}
}

// Has reports whether m already has every entry of r.
func (m *Map) Has(r Record) bool {
	for run, own := range m.beside(r.Runs) {
		if run.Entry != own {
			return false
		}
	}
	return true
}

// since returns the record that turns earlier into m.
func (m *Map) since(earlier *Map) Record {
	change := Record{Shard: m.Shard}
	for run, old := range earlier.beside(m.Runs) {
		if run.Entry != old {
			change.add(run)
		}
	}
	return change
}

// Adoption returns the first slot map record of a standalone fleet that becomes a cluster's only shard. The record
// gives the shard all slots at version 0, a version that no other record uses for an owned slot.
func Adoption(shard string) Record {
	return Record{shard, []Run{{allSlots, Entry{State: Owned}}}}
}

// Hiding returns the first record of a shard that owns no slot, and has keys in the given ones. Those count as
// superseded by a shard that does not exist, since their owners are unknown.
func Hiding(shard string, slots *slot.Set) Record {
	first, nobody := Record{Shard: shard}, NewShardID(ClusterOf(shard), strings.Repeat("0", idLength))
	for _, r := range slots.Ranges() {
		first.add(Run{r, Entry{State: Superseded, Peer: nobody}})
	}
	return first
}

// Adopted reports whether the map is unchanged since a standalone fleet became the cluster's only shard (see
// [Adoption]), so that the shard has all of the cluster's keys.
func (m *Map) Adopted() bool { return len(m.Runs) == 1 && m.Runs[0].Entry == Entry{State: Owned} }

// Claim returns the change to the map by which an operator makes the shard the owner of slots, whatever other shards
// say.
func (m *Map) Claim(slots *slot.Set, version uint64) (Record, error) {
	claim := Record{Shard: m.Shard}
	for _, r := range slots.Ranges() {
		claim.add(Run{r, Entry{State: Owned, Version: version}})
	}
	for run, own := range m.beside(claim.Runs) {
		if own.Version >= version {
			return Record{}, errClaimTooLow(run.First, own.Version)
		}
	}
	return claim, nil
}
