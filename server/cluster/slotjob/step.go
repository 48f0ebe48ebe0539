package slotjob

import (
	"valkey/internal/clock"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
)

// TickMs is how often the rules expect Tick while a job runs.
const TickMs = 100

// Now is the input to every call of the job state machine: the current time, and the node's state and settings.
type Now struct {
	Ms clock.Instant
	// Wall is used for the timestamps that a job reports.
	Wall clock.Wall
	View *topology.View
	// Shard is nil outside a strict cluster.
	Shard *Shard

	// Offset is this node's replication offset.
	Offset int64
	// Acks are the offsets that this node's replicas have acknowledged.
	Acks []topology.Ack
	// Yielding says that a failover or a shutdown of this primary is under way, so that no slots may change owner.
	Yielding bool

	// TimeoutMs is how long the other end may be silent.
	TimeoutMs int64
	// PauseMs is the longest that the source pauses writes while it waits for the target to take over the slots.
	PauseMs int64
	// BacklogBytesMax is the most bytes by which an export may lag when writes are paused to finish it. Negative means no
	// limit.
	BacklogBytesMax int64
	// LogMax is how many jobs may be listed before ended ones are dropped.
	LogMax int

	Faults
}

// leads reports whether this server acts as its shard's primary, and so may end imports and delete their keys.
func (now *Now) leads() bool {
	if now.Shard != nil {
		return now.Shard.MayRecord
	}
	return !now.View.Myself.Replica
}

// Faults are DEBUG switches that keep jobs from advancing past a state.
type Faults struct{ PreventPause, PreventFailover bool }

// Event is something that has happened to a job.
type Event interface{ event() }

type (
	// Advanced says that the source's handshake has reached the state To: Authenticating, Establishing or
	// WaitingToSnapshot.
	Advanced struct{ To State }
	// SnapshotPostponed says that the store cannot make another snapshot now.
	SnapshotPostponed struct{}
	// SnapshotSent says that the whole snapshot has been sent, except for the closing SnapshotEOF.
	SnapshotSent struct{ OldBytes int64 }
	// Lagging tells by how much an export's connection lags behind the writes.
	Lagging struct{ Bytes int64 }
	// Received says that data has arrived from the source, which shows that it is alive.
	Received struct{}
	// Heard says that a CLUSTER SYNCSLOTS subcommand has arrived from the other end.
	Heard struct{ Word Word }
	// Closed says that the connection has ended.
	Closed struct{}
	// Broken fails a job because of an error outside the state machine, such as a failed dial.
	Broken struct{ Why string }
)

func (Advanced) event()          {}
func (SnapshotPostponed) event() {}
func (SnapshotSent) event()      {}
func (Lagging) event()           {}
func (Received) event()          {}
func (Heard) event()             {}
func (Closed) event()            {}
func (Broken) event()            {}

// Action is something that the state machine's caller has to do for a job, in the order given.
type Action struct {
	Verb Verb
	Job  *Job
	// Word is the CLUSTER SYNCSLOTS subcommand to send, if Verb is Send.
	Word Word
	// Text is the log line for Note and Warn.
	Text string

	// Record is the change to the slot map, if Verb is Write.
	Record slotmap.Record
}

// Verb is the kind of an Action.
type Verb uint8

// The verbs.
const (
	Dial        Verb = iota + 1 // connect to the target and establish the job
	Send                        // send Action.Word, after the writes queued so far
	Snapshot                    // snapshot the slots now and send their keys
	HangUp                      // close the connection
	DropKeys                    // delete the keys of Job.Unclaimed, on its replicas too
	Announce                    // tell the replicas and the append-only file that an import has begun, or how it has ended
	AskReplicas                 // ask the replicas to acknowledge their offsets
	TakeOver                    // claim the slots in a new epoch
	Write                       // add Action.Record to the shard's slot map
	Note                        // log a line
	Warn                        // log a warning
)
