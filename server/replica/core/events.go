package core

import "time"

// Event is what happens to a replica, in the order of a connection's life: Dialing, Met, Answered, then perhaps Opened
// and Copied, then Streams and CaughtUp. Lost may come at any time after Dialing.
type Event interface{ event() }

type (
	// Dialing says that a connection attempt begins.
	Dialing struct{}
	// Met says that the connection is established, and the handshake is about to begin.
	Met struct{}
	// Answered says that the primary has replied to PSYNC.
	Answered struct {
		Verdict Verdict
		// Place is the position of the snapshot in the replication stream. For a partial resync (GoOn) only its ID is used.
		Place Position
		// CatchesUp is set if a partial resync is a CatchUp.
		CatchesUp bool
	}
	// Opened says that the header of the snapshot has been read, and what that tells about the primary.
	Opened struct {
		// Lost is set if the primary has no data, or started without any.
		Lost bool
		// Empty is set if the snapshot has no keys.
		Empty bool
		// Unplaced is non-zero if the primary started from a file without a replication id. It is the Unix time at which that
		// file was saved.
		Unplaced int64
		// SecondID is the primary's previous replication id.
		SecondID string
		// SecondOffset is the offset, counted from 1, up to which SecondID is valid.
		SecondOffset int64
		// Broken is set if the snapshot ended, or was malformed, within its header.
		Broken bool
		// HasSet is set if the sentinels have given the primary an in-sync set.
		HasSet bool
	}
	// Cleared says that the old data has been dropped, before the snapshot is loaded.
	Cleared struct{}
	// Copied says that the snapshot has been loaded, and has replaced the data.
	Copied struct{}
	// Streams says that the stream is executed from now on.
	Streams struct{}
	// CaughtUp says that the stream that was buffered during the load has been executed.
	CaughtUp struct{}
	// Lost says that the connection has ended.
	Lost struct {
		// Followed is set if the stream had begun.
		Followed bool
		// Corrupt is set if the stream was malformed, or the data may not match the offset, so that a full sync is needed.
		Corrupt bool
		// MayReturn is set if the full sync that Corrupt calls for is only a repair, so that the stream can be resumed if the
		// sync fails.
		MayReturn bool
		// Silent is set if the primary has timed out.
		Silent bool
		// Forks is set if the primary is a Redis or a stock Valkey.
		Forks bool
	}
)

func (Dialing) event()  {}
func (Met) event()      {}
func (Answered) event() {}
func (Opened) event()   {}
func (Cleared) event()  {}
func (Copied) event()   {}
func (Streams) event()  {}
func (CaughtUp) event() {}
func (Lost) event()     {}

// Verdict is a primary's answer to PSYNC.
type Verdict int

// The answers to PSYNC.
const (
	GoOn     Verdict = iota // A partial resync: the stream resumes at the replica's offset.
	FullCopy                // A full sync: a snapshot follows, and then the stream from its offset.
	OldCopy                 // A full sync by SYNC, from a primary that counts no offsets.
)

// Action is an output of [Replica.Step]. The caller carries the actions out in order.
type Action interface{ action() }

type (
	// Resume continues the stream. ID is the primary's new replication id, or empty if it is unchanged.
	Resume struct{ ID string }
	// Take proceeds with the full sync, which may replace the data. Discards is how many bytes of this server's history
	// the snapshot lacks.
	Take struct{ Discards int64 }
	// Leave ends the connection.
	Leave struct{ Why string }
	// Retry schedules the next connection attempt, After from now.
	Retry struct{ After time.Duration }
	// Note is a line for the log.
	Note struct {
		Warning bool
		Text    string
	}
)

func (Resume) action() {}
func (Take) action()   {}
func (Leave) action()  {}
func (Retry) action()  {}
func (Note) action()   {}
