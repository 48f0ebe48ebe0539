package core

import "valkey/store/envelope"

// World is what the rules are told of the server at a moment.
type World struct {
	Saving  bool // the data file is being written
	Copying bool // a copy goes straight to replicas
	Busy    bool // a snapshot is being made, for whatever purpose, or a command has yielded: no copy can begin
	Replica bool // the server copies another one

	Keys     int
	Bytes    int64 // of data
	SlowSave bool  // tests have it take time

	Diskless     bool  // repl-diskless-sync
	DelaySeconds int64 // repl-diskless-sync-delay
	Enough       int64 // repl-diskless-sync-max-replicas, 0 for no number
	Timeout      int64 // repl-timeout, seconds
	PingPeriod   int64 // repl-ping-replica-period, seconds

	Persistent  bool // the server saves for itself: it has save points, or an append-only file
	SavePoints  bool
	RemoveFiles bool           // rdb-del-sync-files
	FileCodec   envelope.Codec // rdbcompression

	Backlog    bool  // there is one
	BacklogTTL int64 // seconds; 0 for ever
	Loading    bool
	Quiet      bool // a failover waits for replicas to be where the primary is: the stream must not grow
}

// Event is what happens.
type Event interface{ event() }

type (
	// Asked says that a replica needs a copy of everything.
	Asked struct{ F *Follower }
	// Resumed says that one goes on where it was.
	Resumed struct{ F *Follower }
	// Begun says that the copy of a Start begins now.
	Begun struct{ Start }
	// Refused says that it cannot.
	Refused struct{ Start }
	// Made says that a copy is written, or that it failed.
	Made struct {
		Copy   *Copy
		Failed bool
	}
	// Sent says that a replica was sent all of its copy.
	Sent struct{ F *Follower }
	// Acked says that a replica has told how far it is.
	Acked struct{ F *Follower }
	// Gone says that a replica's connection is closed.
	Gone struct{ F *Follower }
	// Idle says that a snapshot is over: a copy may begin.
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

// Action is what is to be done, in order.
type Action interface{ action() }

type (
	// Start makes a copy for a group of replicas: Begun or Refused follows.
	Start struct {
		Copy  *Copy
		Group []*Follower
	}
	// Await tells a replica that its copy is being made, and keeps the stream from there on.
	Await struct {
		F    *Follower
		Copy *Copy
	}
	// Refuse tells a replica that there will be no copy, and closes its connection then.
	Refuse struct{ F *Follower }
	// SendFile sends it the data file.
	SendFile struct{ F *Follower }
	// Stream has it follow.
	Stream struct{ F *Follower }
	// SignOfLife tells it that it is not forgotten.
	SignOfLife struct{ F *Follower }
	// Drop closes its connection.
	Drop struct{ F *Follower }
	// Dismiss closes it once the socket has all its output. TLS may still hold the end of a copy that counts as sent.
	Dismiss struct{ F *Follower }
	// Abort gives up a copy that nobody waits for any more.
	Abort struct{ Copy *Copy }
	// Ping adds a sign of life to the stream.
	Ping struct{}
	// RemoveFile removes the data file.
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
