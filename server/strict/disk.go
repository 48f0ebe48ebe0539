package strict

import (
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/server/strict/core"
)

// Under appendfsync always, a primary treats its own disk as one more member: the stream leaves while the AOF is being
// fsynced, and the barrier holds each reply until both the replicas and that disk have its writes. In a set of
// one, that disk is the only member, whatever appendfsync says.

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
	return m.Storage.Appender.Vouched()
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

// sendSynced lets the record of a new in-sync set go to the replicas once the AOF has fsynced it. Unless the server
// insists, the record also goes once it could not survive a power cut anyway. No timer is needed, since each completed
// fsync triggers a batch.
func (m *Mode) sendSynced() {
	durable := m.Storage.Appender.Durable()
	insists := m.insists && m.Config.Appendonly && m.rules.State() == syncset.Leading
	awaitsDisk := insists || m.Storage.KeepsAll() && durable >= 0
	if pending := awaitsDisk && durable < m.unsynced; !pending || m.following() {
		m.unsynced = 0
		m.history.Withhold(false)
	}
}

// canSync reports whether an fsync can be expected to succeed.
func (m *Mode) canSync() bool {
	return m.Storage.Appender.Durable() >= 0 && m.Engine.Illness() != outlook.AOFFails
}

// readDisk tells a server that runs alone how far its disk has the stream.
func (m *Mode) readDisk() {
	if m.rules.IsAlone() {
		m.rules.Synced(m.Storage.Appender.Durable())
	}
}

// requestSync asks for the fsync that replies or a withheld record wait for, and that appendfsync may put off.
func (m *Mode) requestSync() {
	if m.rules.IsAlone() || m.insists && m.unsynced > 0 {
		m.Storage.Appender.SyncStream()
		m.readDisk() // What only the stream gets, such as a published message, needs no fsync.
		m.commit()
	}
}

// AwaitsDisk reports whether replies wait for the disk of a server that runs alone. A shutdown waits for them, as it
// would for a replica.
func (m *Mode) AwaitsDisk() bool { return m.rules.IsAlone() && m.barrier.Holding() > 0 && m.canSync() }

// hasLostOnlyDisk reports whether a server that runs alone has been unable to write its AOF for as long as it would
// wait for a lease.
func (m *Mode) hasLostOnlyDisk() bool {
	if !m.rules.IsAlone() {
		return false
	}
	illness, lasts := m.Illness()
	return illness == outlook.AOFFails && lasts >= core.Patience
}
