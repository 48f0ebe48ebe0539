package engine

import "valkey/internal/clock"

// PrimaryLink is the status of a replica's link to its primary, for ROLE and INFO. An Instant of 0 means never.
type PrimaryLink struct {
	Host string
	Port int64
	// State is "connect", "connecting", "handshake", "sync" or "connected".
	State string
	// Up is true while the replica follows the stream, which is the state "connected".
	Up bool

	// Came is how many bytes the connection has received, including those still unread in the socket, and Executed is how
	// many of them have been executed. The two are equal if the figures are not known.
	Came, Executed int64

	// LastIOMs is when the primary was last heard from. It is 0 unless Up is true.
	LastIOMs clock.Instant
	// DownMs is when the link went down. It is 0 if the link has never been up.
	DownMs clock.Instant
	// KeepsMs is how much longer the replica keeps its data by refusing a full sync from a primary that has lost its own.
	// It is a duration, and 0 if the replica is not refusing.
	KeepsMs int64
	// HasOffset is true if Offset belongs to a stream that the replica follows now.
	HasOffset bool
	// Offset is the replication offset that has been executed, and ReadOffset the one that has been received.
	Offset, ReadOffset int64
	// CatchesUp is true if what the replica is syncing is the stream that it has missed, and not a snapshot.
	CatchesUp bool

	// Syncing is true while a full sync is being received.
	Syncing bool
	// SyncTotal is the size of the full sync in bytes, or 0 if it is not known.
	SyncTotal    int64
	SyncRead     int64
	SyncLastIOMs clock.Instant
	// LastSyncMs is how long the latest full sync took to be received and loaded, or -1 if there was none.
	LastSyncMs int64

	// Unloadable names what the replica lacked to load the latest full sync, as returned by persist.Lacking. It is empty
	// if nothing was lacking.
	Unloadable string
	// FailedSyncs is how many full syncs in a row have not led to a lasting link.
	FailedSyncs int

	// BufferBytes is how much of the stream is buffered while a dual-channel sync receives the snapshot, and BufferPeak is
	// its highest value.
	BufferBytes, BufferPeak int64
}
