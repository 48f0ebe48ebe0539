package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/cluster/migration"
	"valkey/server/cluster/topology"
	"valkey/store"
)

// SlotMover moves slots between this node and others. Hosts has none unless cluster-enabled is set.
type SlotMover struct {
	SlotCommands
	SlotEvents
	SlotState
}

// SlotCommands carries out the subcommands of CLUSTER that move slots. Arguments are those behind the subcommand, and
// errors are for the client.
type SlotCommands interface {
	// Export is CLUSTER MIGRATESLOTS, and Cancel CLUSTER CANCELSLOTMIGRATIONS.
	Export(args [][]byte) error
	Cancel() error
	// Import is CLUSTER SYNCSLOTS ESTABLISH of a source, whose client belongs to the job from then on.
	Import(cl *session.Client, args [][]byte) error
	// Track is the same of the primary or the append-only file, and Finish is CLUSTER SYNCSLOTS FINISH.
	Track(args [][]byte) error
	Finish(args [][]byte, obeyed bool) error
	// Follow applies a CLUSTER SETSLOT of the primary, once this replica knows the node that it names.
	Follow(o topology.Order)
	// Impair changes DEBUG's switches.
	Impair(change func(*migration.Faults))
}

// SlotEvents is told what concerns moving slots.
type SlotEvents interface {
	// Post tells a job what has happened to its client.
	Post(cl *session.Client, e migration.Event)
	// Wrote is given each effect with its slot, from SetExporting on.
	Wrote(slot, db int, argv [][]byte)
	// Flushing is told before the keys of a slot, or of migration.AllSlots, are deleted.
	Flushing(slot int)
	// Review is told that the topology has changed.
	Review()
	// Loaded is told what a snapshot that has become the data says of slots. Only a primary's open slots count.
	Loaded(imports []migration.Stored, openSlots string, fromPrimary bool)
}

// SlotState tells which slots are moving.
type SlotState interface {
	// Jobs are the atomic migrations, to be read.
	Jobs() *migration.Jobs
	// Accepts reports whether the job of a client imports a slot.
	Accepts(cl *session.Client, slot int) bool
	// OpenSlots is the open slots of this node as a snapshot keeps them; empty for none.
	OpenSlots() string
	// Usage is what the jobs take now.
	Usage() SlotMoveUsage
}

// SlotMoveUsage is what atomic migrations take of a node.
type SlotMoveUsage struct {
	ImportBytes, ExportBytes int // of their connections' buffers
	Snapshotting             bool
}

// SlotMoveUsage is zero outside cluster mode.
func (e *Engine) SlotMoveUsage() SlotMoveUsage {
	if e.Mover == nil {
		return SlotMoveUsage{}
	}
	return e.Mover.Usage()
}

func (e *Engine) exportBytes() uint64 {
	if !e.exporting {
		return 0
	}
	return uint64(e.Mover.Usage().ExportBytes)
}

// Why the engine fails an import.
const (
	whyImportOOM     = "Ran out of memory (OOM) during slot import"
	whyImportCommand = "Failed to process command during slot migration. Check logs for more information"
)

// SetExporting has the SlotMover told of effects, or no longer.
func (e *Engine) SetExporting(on bool) { e.exporting = on }

// export gives an effect to the SlotMover. One without a key belongs to no slot, and stays here.
func (e *Engine) export(db int, argv [][]byte) {
	if db == AnyDB || len(argv) < 2 {
		return
	}
	key := argv[1] // of an effect whose command rename-command has taken away
	if entry, known := e.Cmds.Lookup(argv); known {
		refs := e.router.keys(&entry.Decl, argv)
		if len(refs) == 0 || refs[0].Flags&command.NotKey != 0 {
			return
		}
		key = argv[refs[0].Index]
	}
	e.Mover.Wrote(slot.Of(key), db, argv)
}

// Record adds a command of the server's own, which works on no database, to the append-only file and the stream.
func (e *Engine) Record(words ...string) {
	argv := make([][]byte, len(words))
	for i, word := range words {
		argv[i] = []byte(word)
	}
	e.effect(ToAll, AnyDB, argv)
}

// HoldSlots holds back the writers of some slots until a time at most, in place of those that were held.
func (e *Engine) HoldSlots(slots slot.Set, untilMs int64) {
	if slots == e.pause.slots && untilMs == e.pause.by[pauseForSlots].until {
		return
	}
	e.pause.slots = slots
	e.UnpauseFor(pauseForSlots)
	if !slots.Empty() {
		e.pauseFor(pauseForSlots, untilMs, pauseSlots)
	}
}

// slotHeld reports whether a client's command, which has been routed, might write to a held slot. So might any script,
// whatever keys it declares, and a write without keys.
func (e *Engine) slotHeld(cl *session.Client, flags command.Flag) bool {
	switch {
	case flags&(command.Write|command.MayReplicate) == 0 || !e.paused(pauseSlots):
		return false
	case runsScript(flags):
		return true
	case cl.Route.Keyed:
		return e.pause.slots.Has(cl.Route.Slot)
	}
	return flags.Has(command.Write)
}

// keysHeld reports whether some keys, all of one slot, must not change now.
func (e *Engine) keysHeld(keys [][]byte) bool {
	return e.paused(pauseSlots) && e.pause.slots.Has(slot.Of(keys[0]))
}

// admitImported is the gate before a command of an import's source. Its writes were accepted there, so the states of
// this node refuse none, as for a primary. But any user with the right to SYNCSLOTS can be a source: ACLs hold, only
// the job's slots are written, and memory is limited. A refusal fails the job.
func (e *Engine) admitImported(c *Call, known bool) bool {
	cl := c.Client
	e.Stats.SlotImportBytes += uint64(c.Size)
	if err := e.CheckCommand(&c.Call, known); err != nil {
		return !cl.CloseASAP && e.reject(c, err)
	}
	if cl.User != nil && !cl.User.Unlimited() && !e.permitted(c) {
		return false
	}
	if !e.belongsToImport(c) {
		return e.reject(c, errNotImported)
	}
	if e.Busy() || e.pause.actions != 0 && e.pausedFor(uint64(c.flags)) {
		e.postpone(c)
		return false
	}
	if e.Config.Maxmemory > 0 && !e.makeRoom() && c.flags.Has(command.DenyOOM) {
		e.Mover.Post(cl, migration.Broken{Why: whyImportOOM})
		return false
	}
	if e.Gated(GateDisk) && c.flags.Has(command.Write) {
		return e.reject(c, e.diskError)
	}
	return true
}

func (e *Engine) belongsToImport(c *Call) bool {
	if c.hashed && !runsScript(c.flags) {
		return e.Mover.Accepts(c.Client, store.SlotOf(c.hash))
	}
	if isTop(c.Cmd, "select") || c.Cmd.FullName == "cluster|syncslots" {
		return true
	}
	n, _ := e.router.slotOf(c)
	return n != noSlot && !runsScript(c.flags) && !isTop(c.Cmd, "migrate") && e.Mover.Accepts(c.Client, n)
}

// importFailed fails the import whose source has sent a command that was answered with an error.
func (e *Engine) importFailed(c *Call, err error) {
	name := "<unknown>"
	if c.Cmd != nil {
		name = c.Cmd.FullName
	}
	e.Host.Log(session.LogWarning, "The command '"+name+"' of a slot import has failed: "+err.Error())
	e.Mover.Post(c.Client, migration.Broken{Why: whyImportCommand})
}

// runsScript reports whether flags are those of EVAL, FCALL, or a transaction with one. Yields would not do, as a brief
// script lacks it.
func runsScript(flags command.Flag) bool { return flags.Has(command.NoMandatoryKeys) }
