package slotmap

import (
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/protocol/syncset"
)

// Now is the input to the rules: the current time, and the server's state in strict mode.
type Now struct {
	Ms clock.Instant

	// PrimaryTerm numbers this process's terms as the shard's primary. It is 0 while the server is not the primary.
	PrimaryTerm uint64
	// Inherited is set if this process was in the previous primary's in-sync set, so that its data cannot have been rolled
	// back.
	Inherited bool
	// Set is the number of the in-sync set of which this server is the primary.
	Set syncset.Number
	// MayRecord is set if the server leads an in-sync set, and nothing keeps it from writing.
	MayRecord bool
	// Serves is set while the server holds the lease.
	Serves bool

	// Offset is the server's replication offset.
	Offset int64
	// Synced is the offset up to which every server of the in-sync set has fsynced the stream.
	Synced int64

	Shards []string // Shards are the other shards that the bus knows.
	// Importing are the slots of the imports that are still connected to their source.
	Importing *slot.Set
}

// mayDecide reports whether the server may act on other shards' answers. A server without the lease may have been
// replaced, and any slot map change would only make its data diverge from its successor's.
func (now *Now) mayDecide() bool { return now.MayRecord && now.Serves }

// Rules keeps the slot map of one server. On a primary it also decides when the map is durable enough to be shown to
// other shards, and when to ask for theirs. The zero value has no map.
type Rules struct {
	m *Map

	// The fields below are reset whenever a primary term begins or ends.
	primaryTerm uint64
	tail        tail
	inquiries   inquiries
}

// tail tracks this primary's latest slot map change on its way to the disks of the in-sync set.
type tail struct {
	stage stage
	// end is the replication offset at which the slot map change ends.
	end int64
	// set is the in-sync set under which the slot map change was written.
	set syncset.Number
}

type stage uint8

const (
	// unwritten means that this server has written no slot map record since it became the primary. The map may not be
	// shown to other shards yet: after a power cut, a former primary's disk could bring back a record that this server has
	// never had.
	unwritten stage = iota
	appended        // The change may still be buffered by a running command, so its end offset is unknown.
	placed
	synced
)

// Map returns the current map, or nil.
func (r *Rules) Map() *Map { return r.m }

// Load replaces the map with that of newly loaded data. m may be nil.
func (r *Rules) Load(m *Map) { r.m = m }

// Replay applies a slot map change read from the primary's stream or from the append-only file.
func (r *Rules) Replay(record Record) { r.m = r.m.Apply(record) }

// Write applies record to the map. The caller adds it to the replication stream, and deletes the keys of
// Record.Dropped.
func (r *Rules) Write(now Now, record Record) {
	r.follow(now)
	r.m = r.m.Apply(record)
	r.tail = tail{stage: appended, set: now.Set}
}

// follow resets the state that belongs to one primary term, if that term has changed. A primary whose data may have
// been rolled back starts by comparing its map with the other shards'.
func (r *Rules) follow(now Now) {
	if now.PrimaryTerm == r.primaryTerm {
		return
	}
	r.primaryTerm, r.tail = now.PrimaryTerm, tail{}
	r.inquiries = inquiries{comparing: r.m != nil && now.PrimaryTerm != 0 && !now.Inherited}
}

// Synced reports whether the map will survive any failover and any power cut, so that other shards may act on it.
func (r *Rules) Synced(now Now) bool {
	return now.PrimaryTerm == r.primaryTerm && r.tail.stage == synced
}

// Syncing reports whether a slot map change has yet to be fsynced by the whole in-sync set. end is the replication
// offset at which the change ends, or 0 if that is not known yet.
func (r *Rules) Syncing() (end int64, waits bool) {
	return r.tail.end, r.tail.stage == appended || r.tail.stage == placed
}

// Comparing reports whether this primary is still checking its map against the other shards'. Its slots must not be
// served or moved meanwhile.
func (r *Rules) Comparing(now Now) bool {
	r.follow(now)
	return r.inquiries.comparing
}

// Idle reports whether Step has nothing to do until the map changes, or a primary term begins or ends.
func (r *Rules) Idle() bool {
	_, syncing := r.Syncing()
	return r.m == nil || r.primaryTerm == 0 || !syncing && r.inquiries.idle() && r.m.Prepared.Empty()
}

// Due is what Step asks of the caller.
type Due struct {
	// Mark tells the caller to write an empty [Record] to the replication stream, which makes the in-sync set fsync.
	Mark bool
	// Questions are requests for other shards' maps, which the caller must send. For each, it later calls Answered or
	// Failed.
	Questions []*Question
	// Silent lists the shards that had not answered when the comparison of maps timed out.
	Silent []string

	// NextMs is when Step must run again to repeat a request for another shard's map, or 0.
	NextMs clock.Instant
}

// Step tracks how far the latest slot map change is from being fsynced, and returns the work that is due. It must be
// called between commands.
func (r *Rules) Step(now Now) (due Due) {
	r.follow(now)
	if r.m == nil || r.primaryTerm == 0 {
		return due
	}
	t := &r.tail
	if t.stage == appended {
		t.stage, t.end = placed, now.Offset
	}
	if t.stage == placed && now.Synced >= t.end {
		t.stage = synced
	}
	if !now.mayDecide() {
		return due
	}
	due = r.inquiries.step(now, r.m)
	// A server that has just joined the in-sync set fsyncs only when it reads a slot map record, so write another.
	due.Mark = t.stage == placed && t.set != now.Set
	return due
}

// Answer returns the slot map for another shard that asks, or nil if the asker must retry later. If mark is set, the
// caller writes an empty [Record], which makes the in-sync set fsync. Before it passes a map on, the caller ends all
// moves of the slots that the other shard asked about.
//
// Only the holder of the lease answers, because a newer primary may have given slots away since.
func (r *Rules) Answer(now Now) (m *Map, mark bool) {
	r.follow(now)
	switch {
	case r.m == nil || !now.Serves:
		return nil, false
	case r.tail.stage != synced:
		return nil, r.tail.stage == unwritten && now.MayRecord
	}
	return r.m, false
}

// Answered handles another shard's answer to q. It returns the resulting change of this map, which the caller writes
// unless it is empty.
func (r *Rules) Answered(now Now, q *Question, answer Record) Record {
	r.follow(now)
	if answer.Shard != q.Shard || !now.mayDecide() {
		r.Failed(now, q)
		return Record{}
	}
	if !r.inquiries.answered(now.Ms, q) {
		return Record{}
	}
	theirs := Of(answer)
	outcome := r.m.resolved(q.prepared, theirs).compared(theirs).since(r.m)
	if !outcome.Slots(Owned).Empty() {
		r.inquiries.compareAgain(q.Shard)
	}
	return outcome
}

// Failed reports that q, a request for another shard's map, will get no answer.
func (r *Rules) Failed(now Now, q *Question) {
	r.follow(now)
	r.inquiries.failed(now.Ms, q)
}

// Dispute reports that shard has claimed, on the cluster bus, a slot that this shard owns or has prepared to take over.
// The cause is usually an old packet, so the claim changes nothing by itself; it only prompts a request for that
// shard's map.
func (r *Rules) Dispute(now Now, shard string) {
	r.follow(now)
	r.inquiries.dispute(now.Ms, shard)
}
