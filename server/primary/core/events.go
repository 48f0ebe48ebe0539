package core

import "valkey/store/envelope"

// World is the server's state and settings, as passed to each Step.
type World struct {
	// Saving is set while the RDB file is being written.
	Saving bool
	// Copying is set while the snapshot of a diskless full sync is being made.
	Copying bool
	// Busy is set while a snapshot is running, for whatever purpose, or a command has yielded.
	Busy bool
	// MayOverlap is set if an urgent snapshot could start all the same.
	MayOverlap bool
	// LacksSpare is set while one more fault would stop a strict fleet, which makes a replica's full sync urgent.
	LacksSpare bool
	// Replica is set if this server is itself a replica.
	Replica bool

	Keys int
	// Bytes is the memory that the data takes.
	Bytes int64
	// SlowSave is set if rdb-key-save-delay slows snapshots down, as in tests.
	SlowSave bool

	Diskless     bool  // repl-diskless-sync
	DelaySeconds int64 // repl-diskless-sync-delay
	Enough       int64 // repl-diskless-sync-max-replicas; 0 means no limit
	Timeout      int64 // repl-timeout, seconds
	PingPeriod   int64 // repl-ping-replica-period, seconds

	// Persistent is set if the server has save points or an append-only file.
	Persistent  bool
	SavePoints  bool
	RemoveFiles bool           // rdb-del-sync-files
	FileCodec   envelope.Codec // rdbcompression

	// Backlog is set if the server has a replication backlog.
	Backlog bool
	// BacklogTTL is repl-backlog-ttl in seconds; 0 keeps the backlog forever.
	BacklogTTL int64
	Loading    bool
	// Quiet is set while a failover waits for replicas to catch up, so that the stream must not grow.
	Quiet bool
}

// Event is an input of [Primary.Step].
type Event interface{ event() }

type (
	// Asked says that a replica needs a full sync.
	Asked struct{ F *Follower }
	// Resumed says that a replica has resumed with a partial resync.
	Resumed struct{ F *Follower }
	// Begun says that the snapshot of a Start action has begun.
	Begun struct{ Start }
	// Refused says that the snapshot of a Start action could not begin.
	Refused struct{ Start }
	// Made says that a snapshot has been written completely, or has failed.
	Made struct {
		Copy   *Copy
		Failed bool
	}
	// Sent says that a replica has been sent its whole snapshot.
	Sent struct{ F *Follower }
	// Acked says that a replica has acknowledged an offset.
	Acked struct{ F *Follower }
	// Gone says that a replica's connection is closed.
	Gone struct{ F *Follower }
	// Idle says that a snapshot has ended, so that the next full sync may start.
	Idle struct{}
	// Second comes once a second.
	Second struct{}
)

func (Asked) event()   {}
func (Resumed) event() {}
func (Begun) event()   {}
func (Refused) event() {}
func (Made) event()    {}
func (Sent) event()    {}
func (Acked) event()   {}
func (Gone) event()    {}
func (Idle) event()    {}
func (Second) event()  {}

// Action is an output of [Primary.Step]. The shell carries the actions out in order.
type Action interface{ action() }

type (
	// Start begins a snapshot for a group of replicas. The shell answers with Begun or Refused.
	Start struct {
		Copy  *Copy
		Group []*Follower
	}
	// Await tells a replica that its full sync has begun, and retains the stream from the snapshot's offset on.
	Await struct {
		F    *Follower
		Copy *Copy
	}
	// Refuse tells a replica that its full sync has failed, and then closes its connection.
	Refuse struct{ F *Follower }
	// SendFile sends the RDB file to a replica.
	SendFile struct{ F *Follower }
	// Stream starts sending the replication stream to a replica.
	Stream struct{ F *Follower }
	// SignOfLife sends a keepalive newline to a replica that waits for its snapshot.
	SignOfLife struct{ F *Follower }
	// Drop closes a replica's connection at once.
	Drop struct{ F *Follower }
	// Dismiss closes a replica's connection once all its output has reached the socket. TLS may still buffer the end of a
	// snapshot that counts as sent.
	Dismiss struct{ F *Follower }
	// Abort cancels a snapshot that no replica waits for any more.
	Abort struct{ Copy *Copy }
	// Ping appends a PING to the stream, as a keepalive.
	Ping struct{}
	// RemoveFile deletes the RDB file.
	RemoveFile struct{}
	// FreeBacklog removes the backlog.
	FreeBacklog struct{}
	// Note is a line for the log.
	Note struct {
		Warning bool
		Text    string
	}
)

func (Start) action()       {}
func (Await) action()       {}
func (Refuse) action()      {}
func (SendFile) action()    {}
func (Stream) action()      {}
func (SignOfLife) action()  {}
func (Drop) action()        {}
func (Dismiss) action()     {}
func (Abort) action()       {}
func (Ping) action()        {}
func (RemoveFile) action()  {}
func (FreeBacklog) action() {}
func (Note) action()        {}
