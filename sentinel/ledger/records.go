package ledger

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

// Epoch numbers failovers and configurations, as clients and operators see it; it has nothing to do with raft's terms.
type Epoch uint64

// Addr is where an instance listens: a literal address or a host name, and a port.
type Addr struct {
	Host string
	Port int
}

// String is host:port, with brackets round a literal IPv6 address.
func (a Addr) String() string {
	if strings.Contains(a.Host, ":") {
		return "[" + a.Host + "]:" + strconv.Itoa(a.Port)
	}
	return a.Host + ":" + strconv.Itoa(a.Port)
}

// Compare orders addresses by host, then by port.
func (a Addr) Compare(b Addr) int {
	return cmp.Or(strings.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
}

// Ref identifies a primary for as long as any sentinel watches it. A name that lost all its watchers and is watched
// again is another primary.
type Ref struct {
	Name string
	// Incarnation is the log index of the Watch entry that added the primary to the ledger.
	Incarnation uint64
}

// Record is one change that a sentinel proposes. It does not name the proposer, which the enclosing log entry does.
type Record interface {
	kind() kind
	code(c *codec)
	apply(l *Ledger, e *entry) error
}

// Watch makes the proposer a watcher of Name, and opens (creates) the primary if no sentinel watches it yet. An open
// primary keeps its agreed address, unless ConfigEpoch is newer. Then a failover outside the group, such as one by
// stock sentinels, has moved it, and the ledger adopts Addr.
type Watch struct {
	Name        string
	Addr        Addr
	ConfigEpoch Epoch
}

// Unwatch removes the proposer from the watchers. It closes (drops) the primary if no watcher is left, or only watchers
// listed in Absent: sentinels that the proposer cannot hear, which must not keep a name open for ever.
type Unwatch struct {
	Ref
	Absent []string
}

// Forget removes Member, a sentinel that has left the group, from the watchers of every primary.
type Forget struct{ Member string }

// Report says that the proposer has found the primary at Addr down, and why.
type Report struct {
	Ref
	// Addr is the server that was found down. The report is refused if the primary has moved since.
	Addr   Addr
	Reason string
	// Silence is the time since the primary's last sign of life.
	Silence time.Duration
}

// Withdraw retracts the proposing sentinel's Report that the primary is down.
type Withdraw struct{ Ref }

// Down declares the primary objectively down (odown): the sentinels in Counted, the proposer among them, report it down
// and reach the proposer's Quorum.
type Down struct {
	Ref
	Quorum  int
	Counted []string
}

// Up revokes Down, because fewer sentinels than the quorum still report the primary down.
type Up struct{ Ref }

// Kind is why a failover began.
type Kind uint8

// The kinds of a failover.
const (
	Automatic   Kind = iota // The primary is agreed to be down.
	Manual                  // SENTINEL FAILOVER: a switchover if the primary can, else a promotion
	Coordinated             // SENTINEL FAILOVER COORDINATED: a switchover, or else an abort
	Forced                  // SENTINEL FAILOVER FORCE: a promotion, even if writes may be lost (record level 2)
)

// TriesSwitchover tells whether the old primary is asked to hand over to the candidate first.
func (k Kind) TriesSwitchover() bool { return k == Manual || k == Coordinated }

// HistoryLost is the value of [Seen.History] for a replica that has lost its replication id in a restart. It ranks
// after every known id.
const HistoryLost = 1 << 16

// Intent begins a failover and makes the proposer its driver. The failover's epoch is above EpochSeen and above every
// epoch agreed so far.
type Intent struct {
	Ref
	Kind      Kind
	EpochSeen Epoch
	// Target is the only candidate that the operator allows; zero allows any. A target needs level 3 of the record format;
	// see [LevelMax].
	Target Addr
}

// Takeover makes the proposing sentinel the driver of the failover, in place of the one whose fencing token is Fence.
type Takeover struct {
	Ref
	Fence uint64
	Why   string
}

// Way is how the candidate becomes the primary.
type Way uint8

// The ways of a promotion.
const (
	Promote    Way = iota // The candidate is told to become a primary, whatever the old primary does.
	Switchover            // The old primary pauses its writers, lets the candidate catch up, and swaps roles.
)

// Seen describes one replica at the time when a candidate was chosen, so that HISTORY can explain the choice.
type Seen struct {
	Addr Addr
	// History says which of the primary's replication ids the replica has: 0 is the latest, 1 the one before, and so on.
	// See also HistoryLost.
	History  int
	Priority int
	Offset   uint64
	RunID    string
	// Excluded is why the replica could not be chosen; "" if it could.
	Excluded string
}

// Candidate names the replica that will be promoted, and lists the replicas that were considered.
type Candidate struct {
	Ref
	Fence      uint64
	Addr       Addr
	RunID      string
	Way        Way
	Considered []Seen
}

// Fallback gives up a switchover: the candidate is promoted without waiting for it to catch up.
type Fallback struct {
	Ref
	Fence uint64
	Why   string
}

// Promoted says that the candidate was seen to be a primary. From this entry on, its address is the primary's address.
type Promoted struct {
	Ref
	Fence uint64
}

// Abort ends a failover that has promoted no replica. If there was no candidate, Considered says why each replica was
// excluded.
type Abort struct {
	Ref
	Fence      uint64
	Why        string
	Considered []Seen
}

// End ends a failover after its promotion: every reachable replica follows the new primary, or the driver has stopped
// waiting (TimedOut).
type End struct {
	Ref
	Fence    uint64
	TimedOut bool
}

// Lineage records ID as a replication id of the primary at Addr. Replicas take that id together with the data, so even
// a sentinel that never reached the primary can tell which servers have its data.
type Lineage struct {
	Ref
	// Addr is the server that has the id. The record is refused if the primary has moved since.
	Addr Addr
	ID   string
}

// LevelMax is the newest level (version of the record format) that this release reads. Level 1 has the records up to
// Lineage. Level 2 adds Upgrade and Synced, the failover kind Forced, and the fields Primary.Synced and
// Primary.Deposed. Level 3 adds Claim, Issue, Release, Pause and Resume, Intent.Target, and the fields of Primary that
// these set. Level 4 adds no record: it allows an Issue whose set has one member.
const LevelMax = 4

// LevelAlone is the level that an in-sync set of one server needs. A sentinel of a lower level could read such a set,
// but would promote a stale server if the lone one lost its data. Only sync-serve-alone raises a group to it.
const LevelAlone = 4

// LevelStrict is the level of the record format that strict mode needs. A group without strict servers stays below it,
// so that its sentinels can go back to a release that does not read it.
const LevelStrict = 3

// LevelControl is the level of the record format that pauses, failover budgets and failover targets need. A group that
// uses none of them stays below it, so that its sentinels can be downgraded.
const LevelControl = 3

// Upgrade says that every member of the group reads the records of Level. Records and fields of that level are used
// only from this entry on, since a member of an older release would skip what the others apply.
type Upgrade struct{ Level int }

// Synced lists the replicas that are in sync with the primary at Addr, and replaces the previous list. A replica that
// restarts from an append-only file alone loses its replication id; being on this list is then the next best proof that
// it has the primary's data. A listed server is removed from [Primary.Deposed].
type Synced struct {
	Ref
	// Addr is the primary's address. The record is refused if the primary has moved since.
	Addr Addr
	// RunID is the primary's run id.
	RunID string
	// Durable is set if the primary keeps its data on disk.
	Durable bool
	// Replicas must be sorted by address.
	Replicas []Copy
}

// Copy identifies a server process that holds a copy of the primary's data, by its address and run id.
type Copy struct {
	Addr  Addr
	RunID string
}

// kind numbers the records on the wire. A number is never used again for something else.
type kind uint64

const (
	kindWatch kind = iota + 1
	kindUnwatch
	kindForget
	kindReport
	kindWithdraw
	kindDown
	kindUp
	kindIntent
	kindTakeover
	kindCandidate
	kindFallback
	kindPromoted
	kindAbort
	kindEnd
	kindLineage
	kindUpgrade
	kindSynced
	kindClaim
	kindIssue
	kindRelease
	kindPause
	kindResume
	kindTask
	kindMembers
	kindArchives
	kindPorts
)

func (*Watch) kind() kind     { return kindWatch }
func (*Unwatch) kind() kind   { return kindUnwatch }
func (*Forget) kind() kind    { return kindForget }
func (*Report) kind() kind    { return kindReport }
func (*Withdraw) kind() kind  { return kindWithdraw }
func (*Down) kind() kind      { return kindDown }
func (*Up) kind() kind        { return kindUp }
func (*Intent) kind() kind    { return kindIntent }
func (*Takeover) kind() kind  { return kindTakeover }
func (*Candidate) kind() kind { return kindCandidate }
func (*Fallback) kind() kind  { return kindFallback }
func (*Promoted) kind() kind  { return kindPromoted }
func (*Abort) kind() kind     { return kindAbort }
func (*End) kind() kind       { return kindEnd }
func (*Lineage) kind() kind   { return kindLineage }
func (*Upgrade) kind() kind   { return kindUpgrade }
func (*Synced) kind() kind    { return kindSynced }
func (*Claim) kind() kind     { return kindClaim }
func (*Issue) kind() kind     { return kindIssue }
func (*Release) kind() kind   { return kindRelease }
func (*Pause) kind() kind     { return kindPause }
func (*Resume) kind() kind    { return kindResume }
func (*Task) kind() kind      { return kindTask }
func (*Members) kind() kind   { return kindMembers }
func (*Archives) kind() kind  { return kindArchives }
func (*Ports) kind() kind     { return kindPorts }

// needsNoLevel reports whether members of older releases may skip r; see [Task].
func needsNoLevel(r Record) bool {
	return r.kind() == kindTask || r.kind() == kindMembers || r.kind() == kindArchives || r.kind() == kindPorts
}

// blank returns an empty record of kind k to decode into, or nil if this release does not know k.
func blank(k kind) Record {
	switch k {
	case kindWatch:
		return &Watch{}
	case kindUnwatch:
		return &Unwatch{}
	case kindForget:
		return &Forget{}
	case kindReport:
		return &Report{}
	case kindWithdraw:
		return &Withdraw{}
	case kindDown:
		return &Down{}
	case kindUp:
		return &Up{}
	case kindIntent:
		return &Intent{}
	case kindTakeover:
		return &Takeover{}
	case kindCandidate:
		return &Candidate{}
	case kindFallback:
		return &Fallback{}
	case kindPromoted:
		return &Promoted{}
	case kindAbort:
		return &Abort{}
	case kindEnd:
		return &End{}
	case kindLineage:
		return &Lineage{}
	case kindUpgrade:
		return &Upgrade{}
	case kindSynced:
		return &Synced{}
	case kindClaim:
		return &Claim{}
	case kindIssue:
		return &Issue{}
	case kindRelease:
		return &Release{}
	case kindPause:
		return &Pause{}
	case kindResume:
		return &Resume{}
	case kindTask:
		return &Task{}
	case kindMembers:
		return &Members{}
	case kindArchives:
		return &Archives{}
	case kindPorts:
		return &Ports{}
	}
	return nil
}
