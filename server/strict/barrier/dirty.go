package barrier

// dirtyKeys knows up to which offset the stream has to be committed before a key may be shown. Keys are known by their
// hash, without their database: a collision only makes a reply wait longer.
//
// A committed entry delays no reply, so entries are not removed singly. They are kept in two generations, and the older
// generation is emptied when all of its changes are committed.
type dirtyKeys struct {
	end   int64 // the offset after the last change of any key
	floor int64 // the offset after the last change that concerns every key; at most end

	young, old generation
	oldEnd     int64 // no offset in old is greater

	changed    []uint64 // keys whose effects are not in the stream yet
	changedAll bool     // such an effect concerns every key
}

const (
	// generationKeys is how many keys a generation has before it is worth replacing.
	generationKeys = 512
	// generationKept is the largest generation whose memory is used again.
	generationKept = 16 * generationKeys
	// dirtyKeysMax is how many keys a generation tells apart. Beyond that, a change concerns every key.
	dirtyKeysMax = 1 << 18
)

// mark is the offset of a key's last change, or something that is committed.
func (d *dirtyKeys) mark(hash uint64) int64 {
	if at := d.young.find(hash); at != 0 {
		return max(at, d.floor)
	}
	return max(d.old.find(hash), d.floor)
}

// change notes a key whose effect is about to be added to the stream.
func (d *dirtyKeys) change(hash uint64) {
	if len(d.changed)+d.young.keys < dirtyKeysMax {
		d.changed = append(d.changed, hash)
	} else {
		d.changedAll = true
	}
}

// streamed says where the effects end that have been noted.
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

// forget drops changes that are committed, if there are enough of them.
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
