package barrier

// dirtyKeys maps each recently changed key to the offset that must be committed before a reply may show the key. Keys
// are identified by their hash, without their database: a collision only makes a reply wait longer.
//
// A committed entry delays no reply, so entries are not removed one by one. They are kept in two generations, and the
// older generation is emptied once all of its changes are committed.
type dirtyKeys struct {
	// end is the offset after the last change of any key.
	end int64
	// floor is the offset after the last change that concerns every key, such as a flush. It is at most end.
	floor int64

	young, old generation
	// oldEnd is an upper bound on the offsets in old.
	oldEnd int64

	// changed holds the hashes of changed keys whose writes are not in the replication stream yet.
	changed []uint64
	// changedAll is true if a write that is not in the replication stream yet concerns every key.
	changedAll bool
}

const (
	// generationKeys is how many keys the young generation must have before the generations are swapped.
	generationKeys = 512
	// generationKept is the size, in keys, of the largest generation whose memory is reused.
	generationKept = 16 * generationKeys
	// dirtyKeysMax is how many keys a generation tracks individually. Beyond that, a change counts as concerning every
	// key.
	dirtyKeysMax = 1 << 18
)

// mark returns the replication offset that all in-sync replicas must reach before the key with this hash may be shown
// to a client. For a key without uncommitted changes, they have reached it already.
func (d *dirtyKeys) mark(hash uint64) int64 {
	if at := d.young.find(hash); at != 0 {
		return max(at, d.floor)
	}
	return max(d.old.find(hash), d.floor)
}

// change records a key whose write is about to be added to the replication stream.
func (d *dirtyKeys) change(hash uint64) {
	if len(d.changed)+d.young.keys < dirtyKeysMax {
		d.changed = append(d.changed, hash)
	} else {
		d.changedAll = true
	}
}

// streamed assigns the offset end to the changes recorded so far, whose writes have just entered the replication
// stream.
func (d *dirtyKeys) streamed(end int64) {
	if d.changedAll {
		d.end = end
		d.floor = end
		d.changedAll = false
	}
	for _, hash := range d.changed {
		d.end = end
		d.young.set(hash, end)
	}
	if d.changed = d.changed[:0]; cap(d.changed) > generationKept {
		d.changed = nil
	}
}

// forget empties the old generation and swaps the two, once all of old is committed and young has enough keys.
func (d *dirtyKeys) forget(committed int64) {
	if committed < d.oldEnd {
		return
	}
	if d.old.keys > generationKept {
		d.old = generation{}
	}
	if d.young.keys >= generationKeys {
		d.old.empty()
		d.young, d.old = d.old, d.young
		d.oldEnd = d.end
	}
}
