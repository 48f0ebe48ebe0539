package strict

import "valkey/server/strict/core"

// Under appendfsync always, a primary treats its own disk as one more member: the stream leaves while the AOF is being
// fsynced, and the barrier holds each reply until both the replicas and that disk have its writes.

// commit tells the barrier how far the stream is committed.
func (m *Mode) commit() {
	offset := m.rules.Committed()
	if onDisk, counts := m.onDisk(); counts {
		offset = min(offset, onDisk)
	}
	m.barrier.Commit(offset)
}

// onDisk returns the offset that the primary's own disk has. counts is false if the event loops wait for the disk
// instead of the barrier, as they do for the record of a new set: a report must not name that before it is on disk.
func (m *Mode) onDisk() (offset int64, counts bool) {
	if !m.on || m.following() || m.verdict != core.Serve || m.unsynced > 0 {
		return 0, false
	}
	return m.Storage.Vouched()
}

// SendsAhead reports whether the stream should leave before an event loop waits for the disk.
func (m *Mode) SendsAhead() bool {
	_, counts := m.onDisk()
	return counts
}

// Conclude releases the replies that wait only for this server's disk, since the barrier is about to give up whatever
// it holds. GuardsDisk then turns false, so they are still fsynced before they are sent.
func (m *Mode) Conclude() { m.barrier.Commit(m.rules.Committed()) }

// GuardsDisk is called once at the end of each batch. It reports whether the barrier holds every reply that depends on
// a write which the disk lacks. If not, the event loops must wait for the disk before they send anything.
func (m *Mode) GuardsDisk() bool {
	hasUntracked := m.barrier.TakeUntracked()
	onDisk, counts := m.onDisk()
	return counts && m.barrier.Committed() <= onDisk && !hasUntracked
}
