package quorum

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/rs/zerolog"

	"valkey/internal/vfs"
	"valkey/quorum/core"
)

// Aliases of the types in package core that users of the log need.
type (
	// Machine is the state machine that the log drives.
	Machine = core.Machine
	// Entry is one agreed decision.
	Entry = core.Entry
	// Fence is the result of an entry that a snapshot must cover at once.
	Fence = core.Fence
	// GroupID names a group.
	GroupID = core.GroupID
	// Peer is another sentinel as discovery shows it.
	Peer = core.Peer
	// Status is what a member knows of its group now.
	Status = core.Status
	// Member describes one member of the group.
	Member = core.Member
	// Expect says how many sentinels it takes to form a group.
	Expect = core.Expect
	// Disk says how well the members' disks keep up with writes.
	Disk = core.Disk
)

// The states of a disk, from good to bad.
const (
	DiskOK          = core.DiskOK
	DiskSlow        = core.DiskSlow
	DiskStuck       = core.DiskStuck
	DiskOthersStuck = core.DiskOthersStuck
)

var (
	// ErrNoQuorum says that a request was not accepted and will have no effect: no group yet, or no leader in reach.
	ErrNoQuorum = core.ErrNoQuorum
	// ErrUnknown says that a proposal was submitted and that its fate is not known: it may be applied yet.
	ErrUnknown = core.ErrUnknown
	// ErrNoMember says that no member of that name belongs to the group.
	ErrNoMember = core.ErrNoMember
	// ErrLastVoter says that a removal would leave no vote.
	ErrLastVoter = core.ErrLastVoter
	// ErrTooLarge says that an entry exceeds the limit.
	ErrTooLarge = core.ErrTooLarge
	// ErrClosed says that Run has ended.
	ErrClosed = errors.New("the group's log is closed")
)

// TickEvery is how often a member does its periodic work.
const TickEvery = ticksAtOnce * core.TickEvery

// Options says how a member runs.
type Options struct {
	// FS is the file system that holds Dir; nil means the real one.
	FS vfs.FS
	// Dir is this member's private folder. It is created if it is missing.
	Dir string
	// ID is this sentinel's myid. A folder that was written under another myid is started afresh, as a new member.
	ID string
	// Addr is the host:port at which the other members reach this one, or "" if unknown; see SetAddr.
	Addr string
	// Machine is called from Run's goroutine, and by Open while it reads the disk.
	Machine Machine

	// Ticks delivers a value every TickEvery, so that the caller's own periodic work can share the wake-up. If it is nil,
	// Run uses its own ticker.
	Ticks <-chan time.Time

	// Expect is how many distinct sentinels it takes to form a group. The number is raised to a majority of all sentinels
	// seen, and to the highest number that any of them expects. SetExpect changes it.
	Expect Expect
	// Static lists the only peers that may be members, by address or by id, excluding this member. If it is nil, any peer
	// reported to Saw may be one.
	Static []Peer
	// Forget is how long a member may be silent before it is removed; 0 means no such limit.
	Forget time.Duration

	// Dial opens an authenticated connection to a peer, and asks the peer to pass it to Accept. If it returns a
	// *VersionError, that is logged and shown by OtherVersions.
	Dial func(ctx context.Context, p Peer) (net.Conn, error)
	// Applied, if set, is called from Run's goroutine after a batch of entries was applied or a snapshot was restored. It
	// must not block or call the group.
	Applied func()
	// Changed, if set, is called from Run's goroutine when any field of Status but Commit and Applied has changed.
	Changed func(Status)
	// Log receives the events that an operator should know about.
	Log zerolog.Logger
}
