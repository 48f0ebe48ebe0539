package sessions

import (
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// recovery tracks a session whose previous primary was lost, from the front port's first request until the commands
// that rebuild its state have run.
type recovery struct {
	question *keep.Recovery
	key      receipts.Key
	found    receipts.Finding
	// isProven is true if this server's receipts (replicated records of the session's progress) prove which of its
	// requests have run. Without proof, only an idle session continues.
	isProven bool
	// user is the ACL user named in the session's receipt (the record of which requests have run), if it has one.
	user string
	// residue is the session's state that no command can set (a session.Residue, as JSON), or nil until the front port has
	// sent it.
	residue []byte
}

// mayRecover reports whether this primary can say for certain which requests of a recovering session have run: the
// in-sync replicas have all that it inherited from the previous primary, and no other server can be primary.
func (c *Protector) mayRecover() bool {
	return c.canProtect() && c.barrier().Serves() && !c.Engine.Busy()
}

// find looks up which requests of r's session have run, and stores the result in r. It reports false if the answer must
// wait until their writes are committed.
func (c *Protector) find(r *recovery) (isFinal bool) {
	c.Flush()
	r.found, r.isProven = c.table.Find(r.key, r.question, c.Engine.History.Offset())
	if !r.isProven {
		r.found = receipts.Finding{}
		return true
	}
	if !c.isCommitted(r.found.Offset) {
		return false
	}
	if sealed := r.found.State; sealed != nil {
		r.user, r.found.State, r.isProven = unseal(r.question.Token, sealed)
		r.joinDeltas()
	}
	return true
}

// joinDeltas adds the changes of the earlier receipts to the state that was found, if that is a keep.Delta. The front
// port checks that they reach back to its recovery point.
func (r *recovery) joinDeltas() {
	last, isDelta := keep.ParseDelta(r.found.State)
	if !isDelta {
		return
	}
	var all keep.ChangeLog
	for _, sealed := range r.found.Earlier {
		_, state, _ := unseal(r.question.Token, sealed)
		if earlier, isDelta := keep.ParseDelta(state); isDelta {
			all.Extend(earlier.Log)
		}
	}
	all.Extend(last.Log)
	r.found.State = keep.Delta{Outline: last.Outline, Log: all}.Encode(0)
	r.isProven = len(r.found.State) <= keep.CarriedMax
}

// outcome returns the encoded answer to the front port's request to recover the session.
func (r *recovery) outcome() []byte {
	o := keep.Outcome{Ran: r.found.Ran, StateBytes: uint64(len(r.found.State))}
	return append(o.Append(nil), r.found.State...)
}

// check returns an error if a session that is recovering from a crash may not continue. The commands that rebuild its
// state have already run.
func (c *Protector) check(r *recovery, cl *session.Client, id uint64) error {
	front := &c.Engine.Front
	switch {
	case r.found.State != nil && (front.MustAuthenticate(cl) || cl.User.Name() != r.user):
		return keep.ErrCommand
	case cl.Subs.Count() > 0 && (!r.isProven || !c.backlog.has(r.found.Offset)):
		return keep.ErrMessages
	}
	if earlier := front.Clients.ByID(id); earlier != nil {
		// Close an earlier attempt at this recovery, which the front port has abandoned.
		if v := protectionOf(earlier); v != nil && v.former == r.key {
			front.Kill(earlier)
		}
	}
	return nil
}

// complete finishes a recovery: it sends the session the replies and Pub/Sub messages that it has missed.
func (c *Protector) complete(r *recovery, cl *session.Client) {
	kept := cl.Kept
	kept.Doubtful -= min(kept.Doubtful, r.found.Ran)
	if r.found.State == nil && r.question.WaitMs > 0 {
		kept.DeadlineMs = c.Engine.Now().AddMs(int64(min(r.question.WaitMs, waitMsMax)))
	}
	if v := protectionOf(cl); v != nil {
		v.former = r.key
	}
	c.blame(r, cl)
	cl.W.Raw(r.found.Replies)
	if cl.Subs.Count() > 0 {
		c.redeliver(cl, r.found.Offset)
	}
	if !r.question.Idle {
		c.recovered++
	}
}

// waitMsMax keeps a forged time from overflowing a deadline.
const waitMsMax = 1 << 50

// harmlessAdmin are the administrative commands that change nothing.
var harmlessAdmin = []string{
	"acl|getuser", "acl|list", "acl|users", "client|list", "commandlog|get", "commandlog|len", "config|get", "lastsave",
	"latency|doctor", "latency|graph", "latency|histogram", "latency|history", "latency|latest", "module|list", "role",
	"slowlog|get", "slowlog|len",
}

// actsOutsideStream reports whether a request may have an effect that is not replicated, so that the next primary
// cannot tell whether it has run. Such a request must not be run again: a SHUTDOWN would stop the new primary too.
func actsOutsideStream(catalog *command.Catalog, cl *session.Client, argv [][]byte) bool {
	cmd, known := catalog.Find(argv)
	switch {
	case !known:
		return false
	case !cmd.Is("exec") || cl.Multi == nil:
		return cl.Multi == nil && isExternal(cmd)
	}
	for queued := range cl.Multi.Queue.All {
		if cmd, known := catalog.Find(queued); known && isExternal(cmd) {
			return true
		}
	}
	return false
}

func isExternal(cmd *command.Decl) bool {
	return cmd.Is("migrate") || cmd.Flags.Has(command.Admin) && !slices.Contains(harmlessAdmin, cmd.FullName)
}

// warningEveryMs limits how often refuseRepeat logs, since any client can trigger it by posing as a front port.
const warningEveryMs = 10_000

// refuseRepeat closes a session instead of running a request that a lost primary may already have run without leaving
// any replicated record of it.
func (c *Protector) refuseRepeat(cl *session.Client) {
	c.unproven++
	if now := c.Engine.Now(); now >= c.warningMs {
		c.warningMs = now + warningEveryMs
		c.Log.Warn().Str("client", c.Engine.Front.ClientForLog(cl)).
			Msg("A kept session is closed, as a lost primary may have run its administrative command")
	}
	cl.CloseAfter = true
}
