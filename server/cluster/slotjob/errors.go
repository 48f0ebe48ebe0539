package slotjob

import (
	"cmp"
	"fmt"
	"slices"

	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// Error replies.
const (
	errSyntax         = resp.Error("ERR syntax error")
	errSlot           = resp.Error("ERR Invalid or out of range slot")
	errNoEndSlot      = resp.Error("ERR No end slot for final slot range")
	errNoRanges       = resp.Error("ERR No slot ranges specified")
	errSeveralShards  = resp.Error("ERR Requested slots span multiple shards")
	errOnReplica      = resp.Error("ERR Slot migration can only be used on primary nodes.")
	errManualImport   = resp.Error("ERR Slots are being manually imported")
	errManualExport   = resp.Error("ERR Slots are being manually migrated")
	errNotMine        = resp.Error("ERR Slots are not served by this node.")
	errJobsOverlap    = resp.Error("ERR Slot ranges in migrations overlap")
	errTargetIsMyself = resp.Error("ERR Target node can not be this node.")
	errNoMigrations   = resp.Error("ERR No migrations ongoing")
	errUnknownSource  = resp.Error("ERR Target node does not know the source node")
	errSourceIsMyself = resp.Error("ERR Source node is target node itself")
	errImporting      = resp.Error("ERR Slot is already being imported on the target by a different migration")
	errOtherOwner     = resp.Error("ERR Target node does not agree about current slot ownership")
	errNoSuchJob      = resp.Error("ERR No such slot migration job")

	// Errors that Valkey does not have.
	errNameInUse       = resp.Error("ERR A slot migration of that name is running")
	errNotPrimarysWord = resp.Error("ERR CLUSTER SYNCSLOTS FINISH should only be sent by a primary to its replicas")

	errNoMap           = resp.Error("ERR This server is not a shard yet")
	errNotLeading      = resp.Error("TRYAGAIN This primary cannot write at the moment")
	errTargetNoPrimary = resp.Error("ERR The target node is not the primary of another shard")
	errNoOffer         = resp.Error("ERR A strict cluster takes slots only from its own shards")
	errKeepsKeys       = resp.Error("ERR The target keeps superseded keys of these slots: save them, then delete them " +
		"with CLUSTER FLUSHSLOT")
)

func errorf(format string, args ...any) resp.Error {
	return resp.Error("ERR " + fmt.Sprintf(format, args...))
}

func errUnserved(n int) resp.Error  { return errorf("Slot %d has no node served.", n) }
func errExporting(n int) resp.Error { return errorf("I am already migrating slot %d.", n) }

func errNodeName(wrong, name string) resp.Error { return errorf("%s node name: %s", wrong, name) }

func errBackwardRange(r slot.Range) resp.Error {
	return errorf("Start slot number %d is greater than end slot number %d.", r.First, r.Last)
}

func errRangesOverlap(r slot.Range, earlier []slot.Range) resp.Error {
	other := earlier[slices.IndexFunc(earlier, func(o slot.Range) bool { return o.First <= r.Last && r.First <= o.Last })]
	return errorf("Slot range %d-%d overlaps with previous range %d-%d.", r.First, r.Last, other.First, other.Last)
}

// The reasons why jobs fail, as CLUSTER GETSLOTMIGRATIONS shows them.
const (
	whyUnknownWord   = "Unknown SYNCSLOTS subcommand used"
	whyWrongState    = "Unexpected state machine transition"
	whySilent        = "Timed out after too long with no interaction"
	whyFlushed       = "Data was flushed"
	whyStreamTooSlow = "Timed out before streaming completed"
	whyUnpaused      = "Unpaused before failover completed"
	whyNoClaim       = "Unpaused before migration completed (migration may have succeeded with lost writes)"
	whyNotMine       = "Slots are no longer owned by myself"
	whyNotSources    = "Slots are no longer owned by source node"
	whyMine          = "Slots were unexpectedly assigned to myself during import"
	whyPromoted      = "A failover occurred during slot import"
	whyRestarted     = "Process restarted"
	whyLoaded        = "A new RDB is being loaded"
	whySuperseded    = "Another import of the slots has begun"
	whyYielding      = "A failover or shutdown of this primary is under way"
	whyUnconfirmed   = "The slots were given, but the members have not confirmed that. SLOTMAP GET has the outcome"

	whyPeerReplaced = "A failover has replaced the other end of the move"
	whyTargetLost   = "Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for more information."
	whySourceLost   = "Connection lost to source. Check CLUSTER GETSLOTMIGRATIONS on the source node for more information."
)

func whyNotReplicated(replica string) string {
	return "The target's replica " + replica + " has not received the keys in time. Repeat the move when it is in sync, " +
		"or remove it with CLUSTER FORGET."
}

func whyNotSynced(member string) string {
	return "The server " + cmp.Or(member, "of a shard") + " has not synced its disk in time. It needs free disk space " +
		"and appendonly yes; for a slow disk, raise cluster-manual-failover-timeout."
}
