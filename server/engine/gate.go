package engine

import (
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Gate is a state of the server in which some commands are refused. The shell sets and clears them as its parts
// change state; while none is set, a command pays one comparison.
type Gate uint16

// The gates.
const (
	GateLoading      Gate = 1 << iota // the data is being loaded
	GateAsyncLoading                  // data is being loaded beside the one that is served
	gateCluster                       // the server is a node of a cluster; see router
	GateReplica                       // the server copies a primary
	GateStale                         // and its link to the primary is down
	GateDisk                          // what is written cannot be made durable; see SetDiskError
	GateFewReplicas                   // fewer replicas are near than min-replicas-to-write asks for
	GateBusy                          // a command has yielded; see Yield
	gateStrict                        // a primary in strict mode lacks a set or the lease; see Barrier
	GateIndexing                      // a search index is behind its writers; see awaitsIndex
	gateEnd
)

// SetGate opens or closes gates.
func (e *Engine) SetGate(g Gate, on bool) {
	if on {
		e.gates |= g
	} else {
		e.gates &^= g
	}
	if g&(GateLoading|GateAsyncLoading) != 0 {
		e.own = nil // the keys are, or are about to be, those of a primary or a file
	}
}

// LoadGrace is how long clients wait for data before they are told that it is being loaded. Valkey serves no client
// during the first 2 MB of a load, so applications with little data never see that error.
const LoadGrace = 50 * time.Millisecond

// GraceLoad has the commands that GateLoading refuses wait instead, for LoadGrace from now on.
func (e *Engine) GraceLoad() { e.loadGraceNs = e.Monotonic() + int64(LoadGrace) }

// awaitsLoad reports whether a command with these flags waits for the data. Each batch checks it again.
func (e *Engine) awaitsLoad(all command.Flag) bool {
	return e.Gated(GateLoading) && !all.Has(command.Loading) && e.Monotonic() < e.loadGraceNs
}

// Gated reports whether any of some gates is set.
func (e *Engine) Gated(g Gate) bool { return e.gates&g != 0 }

// SetDiskError sets the error that writes are refused with as long as they cannot be made durable; nil ends that.
func (e *Engine) SetDiskError(err error) {
	e.diskError = err
	e.SetGate(GateDisk, err != nil)
}

// refusedEarly is the part of admission that Valkey has between memory and subscriptions.
func (e *Engine) refusedEarly(c *Call, flags command.Flag) error {
	write := flags.Has(command.Write)
	switch {
	case e.Gated(GateDisk) && (write || isTop(c.Cmd, "ping")):
		return e.diskError
	case e.Gated(GateFewReplicas) && write:
		return ErrNoReplicas
	case e.Gated(GateReplica) && write && e.Config.ReplicaReadOnly && !e.handing():
		return ErrReadOnly
	}
	return nil
}

// obeyedInVain: a replica whose disk fails either ends, so that nobody relies on it, or goes on as its configuration
// says, and says so now and then.
func (e *Engine) obeyedInVain() {
	if !e.Config.ReplicaIgnoreDiskWriteErrors {
		panic("this replica cannot write its primary's stream to disk, and replica-ignore-disk-write-errors is no")
	}
	if now := e.NowMs(); now >= e.diskWarningMs {
		e.diskWarningMs = now + diskWarningPeriodMs
		e.Host.Log(session.LogWarning, "Replica is applying a command even though it is unable to write to disk.")
	}
}

const diskWarningPeriodMs = 10_000

// refusedLate is the part that comes after subscriptions.
func (e *Engine) refusedLate(c *Call, flags, all command.Flag) error {
	switch {
	case e.Gated(GateStale) && !e.Config.ReplicaServeStaleData && !all.Has(command.Stale):
		return ErrPrimaryDown
	case e.Gated(GateLoading) && !all.Has(command.Loading):
		return e.LoadingError()
	case e.Gated(GateAsyncLoading) && flags.Has(command.NoAsyncLoading):
		return e.LoadingError()
	case e.Gated(GateBusy) && !c.Cmd.Flags.Has(command.AllowBusy):
		return e.BusyError()
	}
	return nil
}

// LoadingError refuses what cannot be done during a load. Clients that were made for Redis may compare the whole text.
func (e *Engine) LoadingError() error {
	if e.Config.ExtendedRedisCompatibility {
		return errLoadingRedis
	}
	return errLoading
}

// failoverInProgress is the state in which both sides of a failover are replicas: INFO's word.
const failoverInProgress = "failover-in-progress"

// redirectOrWait redirects a client to the primary. During a hand-over the client waits instead, as the target would
// send it back.
func (e *Engine) redirectOrWait(c *Call, err error) bool {
	switch {
	case e.Topology.Replication().Failover == failoverInProgress:
		e.postpone(c)
	case isTop(c.Cmd, "exec"):
		e.PerCommand[c.Cmd.ID].Rejected++
		e.Discard(c.Client)
		e.fail(c, err)
	default:
		e.reject(c, err)
	}
	return false
}

// redirect is the answer of a replica to a client that said it follows redirections (CLIENT CAPA redirect); nil if
// the command may run here. A node of a cluster answers by the command's slot instead.
func (e *Engine) redirect(c *Call, flags command.Flag) error {
	if e.Clustered() {
		return e.router.route(c, flags)
	}
	cl := c.Client
	if !cl.Redirect || !e.Gated(GateReplica) ||
		!flags.Has(command.Write) && (!flags.Has(command.Readonly) || cl.ReadOnly) {
		return nil
	}
	return errRedirect(e.Topology.Primary())
}
