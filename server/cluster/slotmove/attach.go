package slotmove

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// Why an import fails. Matched by Valkey's tests: the whole texts.
const (
	whyImportOOM     = "Ran out of memory (OOM) during slot import"
	whyImportCommand = "Failed to process command during slot migration. Check logs for more information"
)

// whyImportUnled is why an import fails in a strict cluster when the target may not write, as without an in-sync set.
const whyImportUnled = "The target has stopped taking writes"

// attach adds the mover's checks and observers to the engine.
//
// The writes of an import were already accepted at its source, so this node's role is no reason to refuse them. But any
// user who may send SYNCSLOTS can act as a source. ACLs therefore apply, only the job's slots may be written, and
// memory is limited. A refusal fails the job.
func (m *Mover) attach() {
	e := m.Engine
	m.exporting = e.States.New()
	engine.Register[routing.Mover](e, m)
	engine.Register[routing.ImportTracker](e, m)
	e.AddCheck(engine.Check{Name: "imported slots", Stage: engine.StageRouting, When: state.Always, Import: m.inSlots})
	e.AddCheck(engine.Check{Name: "room for an import", Stage: engine.StageRun, When: state.Always, Import: m.hasRoom})
	e.Observers.Add(observe.Observer{
		When: state.Always, Flushing: m.flushing, Failed: m.failed, Disconnected: m.disconnected,
	})
	e.Observers.Add(observe.Observer{When: m.exporting, Effect: m.forward, Memory: m.queued})
}

// inSlots refuses a command from the source of a slot import, unless it works on the slots being imported and the
// import may still write.
func (m *Mover) inSlots(c *engine.Call) engine.Verdict {
	if m.Shard != nil && !m.Engine.Changes.Allows(change.Migration) {
		m.Post(c.Client, slotjob.Broken{Why: whyImportUnled})
		return engine.Drop()
	}
	c.Stats.SlotImportBytes += uint64(c.Size)
	if c.Cmd.Is("select") || c.Cmd.FullName == "cluster|syncslots" {
		return engine.Proceed()
	}
	n, _ := m.Router.SlotOf(c) // On an error n is NoSlot, which is refused below.
	j := m.jobOf(c.Client)
	inJob := n != routing.NoSlot && j != nil && j.Slots.Has(n)
	if !inJob || routing.RunsScript(c) || c.Cmd.Is("migrate") {
		return engine.Refuse(errNotImported)
	}
	return engine.Proceed()
}

// hasRoom fails an import whose next command does not fit under maxmemory.
func (m *Mover) hasRoom(c *engine.Call) engine.Verdict {
	if m.Config.Maxmemory == 0 || !c.Flags().Has(command.DenyOOM) || m.makeRoom(c.Client, c.Size) {
		return engine.Proceed()
	}
	m.Post(c.Client, slotjob.Broken{Why: whyImportOOM})
	return engine.Drop()
}

// failed fails the import whose source has sent a command that was answered with an error.
func (m *Mover) failed(cl *session.Client, cmd *command.Decl, err error) {
	if cl.SlotLink != session.SlotImport {
		return
	}
	name := "<unknown>"
	if cmd != nil {
		name = cmd.FullName
	}
	m.Engine.Front.Host.Log(session.LogWarning, "A command of a slot import has failed", session.LogText("command", name),
		session.LogErr(err))
	m.Post(cl, slotjob.Broken{Why: whyImportCommand})
}

func (m *Mover) disconnected(cl *session.Client) {
	if cl.SlotLink != session.NoSlotLink {
		m.Post(cl, slotjob.Closed{})
	}
}

// flushing fails the jobs whose keys are about to be deleted.
func (m *Mover) flushing(slot int) {
	if slot == observe.AllSlots {
		slot = slotjob.AllSlots
	}
	m.perform(m.rules.Flushed(m.now(), slot))
}

// forward queues a propagated write for the node to which its slot is migrating, even if a script has turned
// replication off, since that node must get the slot's exact content. A write without a key stays on this node.
func (m *Mover) forward(e *observe.Effect) {
	n, keyed := e.Slot()
	if !keyed || e.DB == effects.AnyDB {
		return
	}
	for _, x := range m.exports {
		if x.job.Slots.Has(n) && x.job.Streams() {
			x.stream(e.DB, e.Argv)
		}
	}
}

func (m *Mover) queued() observe.Memory {
	return observe.Memory{Streams: uint64(m.Usage().ExportBytes)}
}
