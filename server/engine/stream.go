package engine

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// A replay client (session.Client.Replays) applies the primary's stream or the append-only file. Refusing one of its
// commands, or closing it for its size, would make this server diverge silently. So the limits for clients do not
// apply to it:
//
//   - the admission checks that precede each command refuse it only if it is invalid;
//   - session.Front.OutputLimit is zero for it, Exec keeps none of its replies, and DrawCount makes no long reply;
//   - it counts neither for maxmemory-clients nor for timeout;
//   - its transactions may exceed client-query-buffer-limit, and its values proto-max-bulk-len.
//
// Only a lack of memory closes it: see Call.Starved. TestReplayIsNeverRefused tries each of these.

// StringMax is how long a string may become: proto-max-bulk-len or, in a command from the primary or the AOF, what the
// machine can hold.
func (c *Call) StringMax() int {
	if c.Client.Replays {
		return c.engine.stringMax
	}
	return int(c.Config.ProtoMaxBulkLen)
}

// AcceptFromPrimary lets the primary's stream contain administrative commands that a feature replicates, by their full
// names.
func (e *Engine) AcceptFromPrimary(commands ...string) {
	e.fromPrimary = append(e.fromPrimary, commands...)
}

// notFromPrimary refuses commands that control the server or its connections. A primary never replicates them, so the
// sender is something else, or has been compromised.
func notFromPrimary(c *Call) Verdict {
	cmd := c.Cmd
	onData := cmd.Flags&(command.Write|command.Readonly|command.MayReplicate) != 0 || cmd.Group == command.GroupScripting
	switch {
	case onData && !cmd.Flags.Has(command.Admin) && !cmd.Is("migrate"), replaysAOF(c.Client):
		return Proceed()
	case cmd.Is("multi"), cmd.Is("exec"), cmd.Is("discard"), cmd.Is("select"), cmd.Is("ping"):
		return Proceed()
	case cmd.Is("replconf") && len(c.Argv) == 3 && c.Is(1, "getack"), slices.Contains(c.engine.fromPrimary, cmd.FullName):
		return Proceed()
	}
	c.Front.Host.Log(session.LogWarning, "The primary's stream contains a command that no primary sends: it is "+
		"refused. Check what is at the primary's address", session.LogText("command", cmd.FullName))
	return Refuse(errControl)
}

const diskWarningPeriodMs = 10_000

// onReplicaDiskError leaves a replica that cannot persist a write to the [DiskGuard], so that no failover relies on it.
// With replica-ignore-disk-write-errors the replica continues, and warns periodically. So does a replica whose AOF has
// no base file yet: a restart would only bring another full sync, and the same failure.
func onReplicaDiskError(c *Call) Verdict {
	if !c.Flags().Has(command.Write) || replaysAOF(c.Client) {
		return Proceed()
	}
	if !c.Config.ReplicaIgnoreDiskWriteErrors && !errors.Is(c.Server.States.DiskError(), ErrNoBase) {
		Feature[DiskGuard](c.Server).ExitUnlessCovered()
	}
	if e, now := c.engine, c.Now(); now >= e.diskWarningMs {
		e.diskWarningMs = now + diskWarningPeriodMs
		c.Front.Host.Log(session.LogWarning, "The disk fails, so this replica keeps its primary's writes only in memory")
	}
	return Proceed()
}

// reportUnexpected reports a command that failed on a replication link or in the append-only file. If the primary sent
// the command, the replica may have diverged.
func (e *Engine) reportUnexpected(c *Call, text string) {
	cl := c.Client
	from, to := "replica", "primary"
	switch {
	case !cl.Replays:
		from, to = "primary", "replica"
	case cl.Link == nil:
		from, to = "server", "AOF-loading-client"
	}
	name := cmp.Or(cl.LastCommand, "<unknown>")
	// Matched by Valkey's tests: the text up to the error.
	e.Front.Host.Log(session.LogWarning, fmt.Sprintf("== CRITICAL == This %s is sending an error to its %s: '%.4096s' "+
		"(command: %s)", from, to, text, name))
	e.Stats.UnexpectedErrors++
	if !cl.Replays {
		return
	}
	e.noteMissed(c, text)
	behavior, readOnlyReplica := e.Config.PropagationErrorBehavior, cl.Link != nil && e.Config.ReplicaReadOnly
	if behavior == configs.PropagationPanic && (cl.Link == nil || readOnlyReplica) ||
		behavior == configs.PropagationPanicOnReplicas && readOnlyReplica {
		panic(fmt.Sprintf("a %s that obeys its %s cannot run '%s': %s", from, to, name, text))
	}
}

// noteMissed records that a command of the primary's stream has failed, so that the replica stops reporting itself as
// healthy. On a writable replica a known command may fail because of local writes, which does not count.
func (e *Engine) noteMissed(c *Call, reply string) {
	known, refused := c.Cmd != nil, reply == errControl.Error()
	if c.Client.Link == nil || refused || known && !e.Config.ReplicaReadOnly {
		return
	}
	e.History.Miss(string(bytes.Map(nameLetter, c.Argv[0][:min(len(c.Argv[0]), missedNameMax)])))
	if e.Config.MinSyncReplicas > 0 && e.History.Halted() {
		c.Client.CloseASAP = true
		e.Front.Host.Log(session.LogWarning, "This replica could not run a command of its primary. It stops before that "+
			"command, and keeps its data until a full synchronization succeeds")
		return
	}
	e.History.Void()
	if e.History.Missed().Commands == 1 {
		e.Front.Host.Log(session.LogWarning, "This replica could not run a command of its primary, so their data may "+
			"differ. It reports master_link_status:down and slave_priority:0 until its next full synchronization. It "+
			"takes one by itself if it knows the command and the database. Otherwise remove the cause on the primary, "+
			"then send REPLICAOF NO ONE and REPLICAOF again")
	}
}

// missedNameMax is how many bytes of a failed command's name INFO shows.
const missedNameMax = 64

// nameLetter lowercases r, or replaces it with '?' if a field of INFO cannot hold it.
func nameLetter(r rune) rune {
	if r <= ' ' || r > '~' {
		return '?'
	}
	return unicode.ToLower(r)
}

// closeIfReplied disconnects a replica whose command has produced a reply, which the replica would mistake for part of
// the stream.
func (e *Engine) closeIfReplied(cl *session.Client, mark int) {
	replied := cl.IsReplica() && len(cl.W.Buf) > mark
	if !replied || cl.CloseASAP || cl.CloseAfter {
		return
	}
	cl.W.Cut(mark)
	// Matched by Valkey's tests: the text up to the client.
	e.Front.Host.Log(session.LogWarning, "Replica generated a reply to command '"+
		cmp.Or(cl.LastCommand, "<unknown>")+"', disconnecting it: "+e.Front.ClientForLog(cl))
	cl.Kill()
}

// IsSentinelHello reports whether a call is a sentinel's announcement. It adds to the stream, but is no user's write.
func IsSentinelHello(c *Call) bool {
	return c.Cmd.Is("publish") && len(c.Argv) > 1 && string(c.Argv[1]) == session.HelloChannel
}

const (
	// promotionWait is how long REPLICAOF NO ONE waits for the replica to execute the rest of its primary's stream.
	promotionWait = time.Second
	// promotionBytes is how many bytes beyond those already received REPLICAOF NO ONE waits for, unless the stream goes
	// idle first. It is what the primary's send buffer can hold with the default net.ipv4.tcp_wmem.
	promotionBytes = 4 << 20
)

// promotion is the state of a REPLICAOF NO ONE that waits for the replica to execute the rest of its primary's stream.
type promotion struct {
	// untilNs is the monotonic time at which the command stops waiting. It is 0 if no command waits.
	untilNs int64
	// sent is an upper bound on the bytes that the primary had sent on this connection when REPLICAOF NO ONE arrived. It
	// is comparable with PrimaryLink.Came.
	sent int64
}

// awaitStream delays REPLICAOF NO ONE until the replica has executed what its primary had sent when the command
// arrived. A replica that hung while its primary died may be promoted as it wakes up, with the last writes still in the
// two sockets. The command does not wait during a pause, which may hold the stream back.
func awaitStream(c *Call) Verdict {
	e := c.engine
	promotes := (c.Cmd.Is("replicaof") || c.Cmd.Is("slaveof")) && len(c.Argv) == 3 && c.Is(1, "no")
	if !promotes || e.States.Any(state.Paused) {
		return Proceed()
	}
	p := e.Topology.Replication().Primary
	w := &e.promotion
	now := e.Front.Monotonic()
	if p == nil {
		return Proceed()
	}
	// Start a new wait, unless one is under way. A deadline that passed long ago is left over from an earlier REPLICAOF NO
	// ONE, whose client has gone.
	if w.untilNs == 0 || now > w.untilNs+int64(promotionWait) {
		*w = promotion{now + int64(promotionWait), p.Came + promotionBytes}
	}
	if e.Waiting.StreamBusy() { // A task is applying a huge value from the stream, and is never cut short.
		w.untilNs = now + int64(promotionWait)
	}
	if p.Executed < min(w.sent, p.Came) && now < w.untilNs {
		return Wait()
	}
	w.untilNs = 0
	return Proceed()
}
