package ledger

// SnapshotMax is the size of the largest snapshot: that of a ledger at all its limits, with primaries as real sentinels
// record them. Whatever transports snapshots must accept this size. A test checks the limits against it.
const SnapshotMax = 480 << 20

// Limits on what an entry or a snapshot can make the ledger store.
const (
	entryBytesMax   = 256 << 10 // bytes of one entry
	recordsMax      = 256       // records in one entry
	nameBytesMax    = 4096      // bytes of a name, a host, a run id or a reason
	listMax         = 1024      // watchers of one primary, and items of any list in an entry
	lineagesMax     = 16        // replication ids remembered for one primary
	LineageBytesMax = 64        // bytes of one replication id
	SyncedMax       = 16        // synced replicas remembered for one primary
	BudgetMax       = 32        // automatic failovers remembered for one primary, and so the largest failover budget
	ReasonBytesMax  = 256       // bytes of a pause's reason, and of a task's holder or outcome
	deposedMax      = 4         // former primaries that may not know they were replaced, for one primary
	primariesMax    = 16384     // primaries watched at one time
	historyMax      = 1000      // decisions kept in one primary's history
	historyBytesMax = 64 << 20  // bytes of all primaries' histories together
	snapshotListMax = 1 << 24   // items of any list in a snapshot; the snapshot's size is the real limit

	MembersBytesMax  = nameBytesMax // bytes of a shard with its servers, as text
	decisionOverhead = 48           // bytes that a decision takes in a snapshot in addition to its texts
)
