// Package slotjob implements the rules of atomic slot migration, as a state machine: events and the time go in, actions
// come out. It speaks Valkey's protocol; see ../slotmove/DESIGN.md.
//
// A migration is an export job on its source and an import job on its target. The two exchange words, which are
// subcommands of CLUSTER SYNCSLOTS. In this protocol, "failover" means the transfer of the slots to the target.
//
// Start reading at job.go, then export.go and import.go.
package slotjob

import (
	"fmt"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
)

// State is a job's progress, named as in CLUSTER GETSLOTMIGRATIONS.
type State string

// The states of an export, in their order.
const (
	Connecting        State = "connecting"
	Authenticating    State = "reading-auth-response"
	Establishing      State = "reading-establish-response"
	WaitingToSnapshot State = "waiting-to-snapshot"
	Snapshotting      State = "snapshotting"
	Replicating       State = "replicating"
	WaitingToPause    State = "waiting-to-pause"
	FailoverPaused    State = "failover-paused"
	FailoverGranted   State = "failover-granted" // also the last state of an import
)

// The states of an import, in their order. A replica of the target only ever has OccurringOnPrimary.
const (
	WaitingForAck      State = "waiting-for-ack"
	ReceivingSnapshot  State = "receiving-snapshot"
	WaitingForPaused   State = "waiting-for-paused"
	FailoverRequested  State = "failover-requested"
	OccurringOnPrimary State = "occurring-on-primary"
)

// The states of a job that has ended.
const (
	Success   State = "success"
	Failed    State = "failed"
	Cancelled State = "cancelled"
)

// Word is a subcommand of CLUSTER SYNCSLOTS that the two ends of a job push to each other. None has a reply.
type Word string

// The words of the protocol. Both ends send Ack once a second. The others are sent once, in this order, alternating
// between source and target.
const (
	Ack             Word = "ACK"
	SnapshotEOF     Word = "SNAPSHOT-EOF"
	RequestPause    Word = "REQUEST-PAUSE"
	Paused          Word = "PAUSED"
	RequestFailover Word = "REQUEST-FAILOVER"
	GrantFailover   Word = "FAILOVER-GRANTED"
	Capabilities    Word = "CAPA" // announces capabilities; the rules know none, and ignore it
)

// Known reports whether a word belongs to the protocol.
func (w Word) Known() bool {
	switch w {
	case Ack, SnapshotEOF, RequestPause, Paused, RequestFailover, GrantFailover, Capabilities:
		return true
	}
	return false
}

// Job is one migration at one of its ends. Only the rules change it.
type Job struct {
	// Name has 40 characters, and is the same at both ends.
	Name   string
	Export bool
	// Source and Target are node IDs. They are empty if Tracked is set, that is, if the import runs on another node or ran
	// before a restart.
	Source, Target string
	Ranges         []slot.Range
	// Slots is Ranges as a set.
	Slots *slot.Set
	// User and Password are an export's login at the target. If they are empty, primaryuser and primaryauth are used.
	User, Password string

	State State
	// Message is why the job failed.
	Message string
	// Tracked says that the import runs on another node or ran before a restart. All that this node does for it is to hide
	// the imported keys.
	Tracked bool

	CreatedMs, UpdatedMs, AckedMs clock.Wall
	// BacklogBytes is how many bytes of writes an export's connection lags behind.
	BacklogBytes int64
	// OldBytes is the size of the old values that writes forced the export's snapshot to save.
	OldBytes int64

	// heardMs is when the other end last showed life, and pingedMs is when it was last sent an Ack.
	heardMs, pingedMs clock.Instant
	// heldUntilMs is when the write pause on an export's slots expires. It is 0 while writes are not paused.
	heldUntilMs clock.Instant
	cancelling  bool
	withheld    withheld

	// record and primaryTerm are set only in a strict cluster. record is this node's change to the slot map: on the source
	// it gives the slots away, and on the target it marks them prepared. primaryTerm is Shard.PrimaryTerm at the job's
	// start.
	record      slotmap.Record
	primaryTerm uint64
	// hasPeerLed is set, in a strict cluster, once the bus has shown the other end as a primary.
	hasPeerLed bool
}

// peer returns the node ID of the other end.
func (j *Job) peer() string {
	if j.Export {
		return j.Target
	}
	return j.Source
}

// Ended reports whether the job has succeeded, failed or been cancelled.
func (j *Job) Ended() bool { return j.State == Success || j.State == Failed || j.State == Cancelled }

// Streams reports whether an export forwards the writes on its slots to the target. It does from the start of its
// snapshot until writes are paused. Keys that expire or are evicted later are left for the target to remove by itself.
func (j *Job) Streams() bool {
	return j.State == Snapshotting || j.State == Replicating || j.State == WaitingToPause
}

func (j *Job) granted() bool { return j.Export && j.State == FailoverGranted }

// deciding reports whether the job has passed the point at which this node can call it off.
func (j *Job) deciding() bool {
	return j.State == FailoverGranted || j.State == FailoverRequested && j.withheld.word == ""
}

// String describes the job for the log.
func (j *Job) String() string {
	operation := "import"
	peer := "source"
	id := j.peer()
	if j.Export {
		operation = "export"
		peer = "target"
	}
	if id == "" {
		id = "unknown"
	}
	return fmt.Sprintf("{name: %s, operation: %s, %s_node_id: %s, slots: %s}", j.Name, operation, peer, id,
		slot.RangesText(j.Ranges))
}
