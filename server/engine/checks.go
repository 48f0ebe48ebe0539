package engine

import (
	"fmt"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/change"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// builtinChecks returns the engine's own checks that a command must pass before it runs. DESIGN.md lists them together
// with the checks that other features add.
func builtinChecks() []Check {
	return []Check{
		{Name: "request", Stage: StageRequest, When: traitUnverified,
			Client: validRequest, Script: validInScript, Module: validInModule, Primary: validRequest,
			AOF: validInAOF, Import: validRequest},
		{Name: "protected command", Stage: StageRequest, When: traitProtected, Client: protectedCommand},
		{Name: "not in MULTI", Stage: StageRequest, When: traitInMulti, Client: notInMulti},
		{Name: "not in scripts", Stage: StageRequest, When: traitRestricted, Script: notInScripts},
		{Name: "not in modules", Stage: StageRequest, When: traitModule, Module: notInModules},
		{Name: "not from a primary", Stage: StageRequest, When: state.Always, Primary: notFromPrimary},
		{Name: "maxmemory in scripts", Stage: StageRequest, When: traitMaxmemory,
			Script: scriptOutOfMemory, Module: moduleOutOfMemory},
		{Name: "read-only call", Stage: StageRequest, When: traitModule, Module: readOnlyCall},

		{Name: "ACL", Stage: StagePermission, When: traitLimitedUser, Parallel: permittedInParallel,
			Client: permitted, Retry: permitted, Exec: stillPermitted, Script: permittedInScript, Module: permittedInModule,
			Import: permitted},

		{Name: "redirect to primary", Stage: StageRouting, When: state.Replica, Parallel: notRedirected,
			Client: redirectToPrimary},

		{Name: "maxmemory-clients", Stage: StageMemory, When: traitClientMemory, Parallel: smallRequest,
			Client: evictClients},
		{Name: "maxmemory", Stage: StageMemory, When: traitMaxmemory, Parallel: withinMaxmemory,
			Client: evictOrRefuse, Primary: evictOnly},
		{Name: "tracking table", Stage: StageMemory, When: traitTracking, Parallel: PassesReads, Client: limitTracking},

		{Name: "read-only script", Stage: StageState, When: traitRestricted, Script: readOnlyScript},
		{Name: "min-replicas in scripts", Stage: StageState, When: state.FewReplicas,
			Script: FirstWrite(fewReplicas), Module: writeAsScript(fewReplicas)},
		{Name: "disk error", Stage: StageState, When: state.Disk, Parallel: PassesReads,
			Client: diskError, Script: FirstWrite(diskError), Module: writeAsScript(diskError),
			Primary: onReplicaDiskError, Import: diskError},
		{Name: "end of a failover", Stage: StageState, When: state.FewReplicas, Parallel: PassesReads, Client: awaitReplicas},
		{Name: "min-replicas", Stage: StageState, When: state.FewReplicas, Parallel: PassesReads, Client: fewReplicas},
		{Name: "read-only replica", Stage: StageState, When: state.Replica, Parallel: PassesReads,
			Client: readOnlyReplica, Script: FirstWrite(readOnlyReplica), Module: writeAsScript(readOnlyReplica)},
		{Name: "subscribed", Stage: StageState, When: traitSubscribed, Client: subscribed},
		{Name: "start of a load", Stage: StageState, When: state.Loading, Client: awaitLoad},
		{Name: "stale replica", Stage: StageState, When: state.Stale, Parallel: servesStaleData,
			Client: staleReplica, Script: staleInScript, Module: staleInModule},
		{Name: "loading", Stage: StageState, When: state.Loading, Client: loading},
		{Name: "async loading", Stage: StageState, When: state.AsyncLoading, Client: asyncLoading},
		{Name: "busy script", Stage: StageState, When: state.Busy, Client: busy, Primary: awaitIdle, Import: awaitIdle},
		{Name: "replica link", Stage: StageState, When: traitReplicaLink, Client: replicaLink},
		{Name: "change gate", Stage: StageState, When: change.Closing | traitModule,
			Retry: mayChange, Exec: mayChange, Script: mayChange, Module: mayChange},

		{Name: "pause", Stage: StageDelay, When: state.Paused,
			Client: pausedClient, Retry: pausedClient, Primary: paused, Import: paused},
		{Name: "promotion", Stage: StageDelay, When: state.Replica, Parallel: PassesReads, Client: awaitStream},
		{Name: "locked keys", Stage: StageDelay, When: state.KeysLocked, Client: lockedKeys, Retry: lockedKeys},
		{Name: "saving module", Stage: StageDelay, When: state.ModuleSaves, Parallel: PassesReads, Client: awaitSavedValue},

		{Name: "system memory", Stage: StageRun, When: state.MemoryLimited, Parallel: PassesReads,
			Client: affordable, Retry: affordable, Exec: affordable, Script: affordable, Module: affordable,
			Primary: affordable, AOF: affordable, Import: affordable},
	}
}

// validRequest checks authentication, name and arity. For a command that runs a script, it also adopts the script's
// flags, so that the later checks apply to them.
func validRequest(c *Call) Verdict {
	if err := c.Front.CheckCommand(&c.Call, c.known); err != nil {
		if c.Client.CloseASAP {
			return Drop()
		}
		return Refuse(err)
	}
	c.takeScriptFlags()
	return Proceed()
}

func (c *Call) takeScriptFlags() {
	if scripts := c.Server.scripts; c.flags.Has(command.Yields) && scripts != nil {
		c.flags = scripts.Flags(c)
	}
}

func validInScript(c *Call) Verdict {
	switch {
	case c.Cmd == nil:
		return Refuse(errScriptUnknown)
	case !c.known:
		return Refuse(session.ErrSubcommand(c.Cmd.FullName, c.Argv[1]))
	case !c.Cmd.Takes(c.Argv):
		return Refuse(errScriptArity)
	}
	return Proceed()
}

func validInAOF(c *Call) Verdict {
	switch {
	case c.Cmd == nil:
		if m := configs.ModuleOfCommand(string(c.Argv[0])); m != nil && !c.Config.HasModule(m) {
			return Refuse(fmt.Errorf("the command %.64q belongs to a module that is off: %s", c.Argv[0], m.Advice()))
		}
		return Refuse(session.ErrUnknown(c.Argv))
	case !c.known:
		return Refuse(session.ErrSubcommand(c.Cmd.FullName, c.Argv[1]))
	case !c.Cmd.Takes(c.Argv):
		return Refuse(session.ErrArity(c.Cmd))
	}
	return Proceed()
}

// ProtectedAllowed applies enable-debug-command, enable-module-command or enable-protected-configs to a client.
func ProtectedAllowed(setting configs.ProtectedAction, cl *session.Client) bool {
	switch setting {
	case configs.ProtectedYes:
		return true
	case configs.ProtectedLocal:
		return cl.Link == nil || session.IsLocal(cl.Link)
	}
	return false
}

func protectedCommand(c *Call) Verdict {
	name := "DEBUG"
	directive := "enable-debug-command"
	setting := c.Config.EnableDebugCommand
	if c.Cmd.Is("module") || c.Cmd.Parent != nil && c.Cmd.Parent.Is("module") {
		name = "MODULE"
		directive = "enable-module-command"
		setting = c.Config.EnableModuleCommand
	}
	if ProtectedAllowed(setting, c.Client) {
		return Proceed()
	}
	return Refuse(errProtected(name, directive))
}

func notInMulti(c *Call) Verdict {
	if c.Cmd.Flags.Has(command.NoMulti) {
		return Refuse(errNoMulti(c.Cmd.FullName))
	}
	return Proceed()
}

func notInScripts(c *Call) Verdict {
	freed := c.Server.Switches.FreeScripts && c.Cmd.Group != command.GroupScripting
	return refuseIf(c.flags.Has(command.NoScript) && !freed, errNotInScript)
}

// scriptOutOfMemory evicts nothing, because keys must not vanish in the middle of a script.
func scriptOutOfMemory(c *Call) Verdict {
	exempt := c.Script().AllowsOOM || c.Script().Wrote || c.Client.Replays
	return refuseIf(c.flags.Has(command.DenyOOM) && !exempt && c.Server.Evictor.OutOfMemory(), ErrOOM)
}

func permitted(c *Call) Verdict {
	db, context := c.Client.DB, acl.TopLevel
	if tx := c.Client.Multi; tx != nil {
		context = acl.InMulti
		if !c.hasConditions() { // EXEC's conditions are read before any queued SELECT takes effect.
			db = tx.DB
		}
	}
	if why := c.Front.Denied(&c.Call, db, context); why != acl.Allowed {
		return Refuse(session.ErrPermission(c.Client.User, c.Cmd, why))
	}
	return Proceed()
}

// stillPermitted checks a queued command again, as the user's rules may have changed since it was queued.
func stillPermitted(c *Call) Verdict {
	if why := c.Front.Denied(&c.Call, c.Client.DB, acl.InMulti); why != acl.Allowed {
		return Refuse(errLostPermission(why))
	}
	return Proceed()
}

func permittedInScript(c *Call) Verdict {
	asCaller := session.Call{Client: c.Caller(), Cmd: c.Cmd, Argv: c.Argv}
	if why := c.Front.DeniedAs(c.Script().call.Client.User, &asCaller, c.Client.DB, acl.InLua); why != acl.Allowed {
		return Refuse(errScriptDenied(session.ErrPermission(c.Client.User, c.Cmd, why)))
	}
	return Proceed()
}

// failoverInProgress is INFO's name for the phase of a FAILOVER in which the old primary has become a replica and its
// successor is not yet promoted.
const failoverInProgress = "failover-in-progress"

// redirectToPrimary makes a replica redirect the clients that have sent CLIENT CAPA redirect. During a FAILOVER they
// wait instead, as the target would redirect them back. A cluster node redirects by slot instead.
func redirectToPrimary(c *Call) Verdict {
	cl := c.Client
	if !cl.Redirect || c.Server.RoutesBySlot(cl) {
		return Proceed()
	}
	flags := c.Flags()
	needsPrimary := flags.Has(command.Write) || flags.Has(command.Readonly) && !cl.ReadOnly
	switch {
	case !needsPrimary:
		return Proceed()
	case c.Server.Topology.Replication().Failover == failoverInProgress:
		return Pause()
	}
	return Redirect(errRedirect(c.Server.Topology.Primary()))
}

func evictClients(c *Call) Verdict {
	if c.Size >= session.BigRequest {
		c.Front.AccountMemory(c.Client)
	}
	c.Front.EvictClients()
	if c.Client.CloseASAP {
		return Drop()
	}
	return Proceed()
}

// evictOrRefuse enforces maxmemory: it evicts keys, and refuses a DenyOOM command if memory is still short. A command
// that runs again after its background task is not checked twice, unless that task was queued behind others, since all
// of those passed the check against the same free memory.
func evictOrRefuse(c *Call) Verdict {
	if c.engine.Busy() || c.Deferred() != nil && !c.Server.Waiting.PastOf(c.Client).Queued {
		return Proceed()
	}
	room := c.Server.Evictor.Admit()
	c.replyBehindPushes()
	return refuseIf(!room && c.Flags().Has(command.DenyOOM), ErrOOM)
}

func evictOnly(c *Call) Verdict {
	if !c.engine.Busy() {
		c.Server.Evictor.MakeRoom()
	}
	return Proceed()
}

func limitTracking(c *Call) Verdict {
	c.Server.Tracking.Limit()
	c.replyBehindPushes()
	return Proceed()
}

// replyBehindPushes writes the tracking invalidations caused by the pre-execution checks, such as by eviction, ahead of
// the command's reply. After the reply, they would seem to invalidate what the command has just read.
func (c *Call) replyBehindPushes() {
	c.Client.FlushPushes()
	c.mark = len(c.Reply.Buf)
}

func readOnlyScript(c *Call) Verdict {
	return refuseIf(c.Script().ReadOnly && c.flags&(command.Write|command.MayReplicate) != 0, errScriptWrites)
}

// FirstWrite wraps rule so that it applies only to the first write of a client's script. A script that has changed data
// must finish.
func FirstWrite(rule Rule) Rule {
	return func(c *Call) Verdict {
		if !c.flags.Has(command.Write) || c.Script().Wrote || c.Client.Replays {
			return Proceed()
		}
		return rule(c)
	}
}

// diskError refuses writes while they cannot be persisted. It refuses PING too, so that health checks notice the
// failure.
func diskError(c *Call) Verdict {
	return refuseIf(c.Flags().Has(command.Write) || c.Cmd.Is("ping"), c.Server.States.DiskError())
}

// awaitReplicas delays writes during ReplicaGrace. It also delays a script that may write, which could not wait once it
// runs.
func awaitReplicas(c *Call) Verdict {
	mayWrite := c.Flags().Has(command.Write)
	for cmd := range c.Commands {
		mayWrite = mayWrite || cmd.Group == command.GroupScripting && c.Flags().Has(command.MayReplicate)
	}
	if mayWrite && c.Front.Monotonic() < c.engine.replicaGraceNs {
		return Pause()
	}
	return Proceed()
}

func fewReplicas(c *Call) Verdict { return refuseIf(c.Flags().Has(command.Write), ErrNoReplicas) }

func readOnlyReplica(c *Call) Verdict {
	if !c.Flags().Has(command.Write) || !c.Config.ReplicaReadOnly {
		return Proceed()
	}
	return refuseIf(c.isNested() || !c.Server.Pauses.HoldsWriters(), ErrReadOnly)
}

func subscribed(c *Call) Verdict { return Refuse(session.CheckSubscribed(&c.Call)) }

func awaitLoad(c *Call) Verdict {
	return waitIf(!c.commonFlags().Has(command.Loading) && c.Front.Monotonic() < c.engine.loadGraceNs)
}

func staleReplica(c *Call) Verdict {
	return refuseIf(!c.Config.ReplicaServeStaleData && !c.commonFlags().Has(command.Stale), ErrPrimaryDown)
}

func staleInScript(c *Call) Verdict {
	return refuseIf(!c.Config.ReplicaServeStaleData && !c.flags.Has(command.Stale), errScriptStale)
}

func loading(c *Call) Verdict {
	return refuseIf(!c.commonFlags().Has(command.Loading), c.Server.LoadingError())
}

func asyncLoading(c *Call) Verdict {
	return refuseIf(c.Flags().Has(command.NoAsyncLoading), c.Server.LoadingError())
}

func busy(c *Call) Verdict {
	switch {
	case c.Cmd.Flags.Has(command.AllowBusy):
		return Proceed()
	case c.Client.CrashProtected() && c.engine.suspended.graceEndsMs != 0:
		return Pause()
	}
	return Refuse(c.BusyError())
}

func awaitIdle(*Call) Verdict { return Wait() }

// replicaLink refuses data commands on the connection of a replica, or of a monitor, which Valkey counts as a replica.
func replicaLink(c *Call) Verdict {
	return refuseIf(c.Flags()&(command.Write|command.Readonly|command.MayReplicate) != 0, ErrReplicaKeys)
}

func paused(c *Call) Verdict {
	if c.Server.Pauses.HoldsCommand(c.Flags()) {
		return Pause()
	}
	return Proceed()
}

// pausedClient delays a client's command during a pause. It exempts replicas, whose acknowledgements a failover waits
// for, and a client that may finish its pipeline before a failover. CLIENT PAUSE WRITE counts as a failover's pause,
// since a sentinel begins a failover with it.
func pausedClient(c *Call) Verdict {
	cl, pauses := c.Client, c.Server.Pauses
	finishes := cl.FinishesPipeline() && !pauses.Holds(waiting.All) && !pauses.Has(waiting.ForShutdown)
	if cl.IsReplica() || cl.IsMonitor || finishes {
		return Proceed()
	}
	return paused(c)
}

// lockedKeys delays a command whose keys a MIGRATE or COPY has locked. The commands of a transaction are checked at
// EXEC, not when they are queued.
func lockedKeys(c *Call) Verdict {
	if c.Queueing() {
		return Proceed()
	}
	for cmd, argv := range c.Commands {
		if c.Server.locks.Conflict(cmd, argv) {
			return Verdict{action: waitForUnlock}
		}
	}
	return Proceed()
}

func refuseIf(condition bool, err error) Verdict {
	if condition {
		return Refuse(err)
	}
	return Proceed()
}

func waitIf(condition bool) Verdict {
	if condition {
		return Wait()
	}
	return Proceed()
}
