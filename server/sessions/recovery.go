package sessions

import (
	"bytes"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/keep"
	"valkey/frontend/session"
	"valkey/server/sessions/receipts"
)

// recovery tracks a session from a lost primary, from its greeting to the end of its state script.
type recovery struct {
	question *keep.Recovery
	key      receipts.Key
	found    receipts.Finding
	// isProven is true if the table proves which of the session's requests have run. Without proof, only an idle session
	// continues.
	isProven bool
	// user is the ACL user that the session's receipt was made under, if it has one.
	user string
	// residue is the session.Residue as JSON, or nil until the state script has delivered it.
	residue []byte
}

// mayRecover reports whether the table's answers are final: the in-sync replicas have all that this primary has
// inherited, and no other server can lead.
func (c *Coverage) mayRecover() bool { return c.canCover() && c.barrier().Serves() && !c.Engine.Busy() }

// find looks r's session up in the table, and stores the result in r. It reports false if the answer must wait for a
// commit.
func (c *Coverage) find(r *recovery) (isFinal bool) {
	// The session's old connection is still here, so only the link was lost. Its remaining input must not run.
	if v := c.covers[r.key]; v != nil {
		c.Engine.Front.Kill(v.client)
	}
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
		r.user, r.found.State, r.isProven = unseal(r.question.Ticket, sealed)
		r.found.Replies = bytes.Clone(r.found.Replies)
	}
	return true
}

// outcome returns the encoded answer to the recovery's greeting.
func (r *recovery) outcome() []byte {
	o := keep.Outcome{Ran: r.found.Ran, StateBytes: uint64(len(r.found.State))}
	return append(o.Append(nil), r.found.State...)
}

// check returns an error if a recovering session, whose state script has run, may not continue.
func (c *Coverage) check(r *recovery, cl *session.Client, id uint64) error {
	front := &c.Engine.Front
	switch {
	case r.found.State != nil && (front.MustAuthenticate(cl) || cl.User.Name() != r.user):
		return keep.ErrCommand
	case cl.Subs.Count() > 0 && (!r.isProven || !c.backlog.has(r.found.Offset)):
		return keep.ErrMessages
	}
	if earlier := front.Clients.ByID(id); earlier != nil {
		// Close an earlier attempt at this recovery, which the front port has abandoned.
		if v := coverOf(earlier); v != nil && v.former == r.key {
			front.Kill(earlier)
		}
	}
	return nil
}

// complete finishes a recovery: it sends the session the replies and Pub/Sub messages that it has missed.
func (c *Coverage) complete(r *recovery, cl *session.Client) {
	kept := cl.Kept
	kept.Doubtful -= min(kept.Doubtful, r.found.Ran)
	if r.found.State == nil && r.question.WaitMs > 0 {
		kept.DeadlineMs = c.Engine.Now().AddMs(int64(min(r.question.WaitMs, waitMsMax)))
	}
	if v := coverOf(cl); v != nil {
		v.former = r.key
	}
	cl.W.Raw(r.found.Replies)
	if cl.Subs.Count() > 0 {
		c.backlog.redeliver(cl, r.found.Offset)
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

// actsOutsideStream reports whether a request may have an effect that is not replicated, so that no receipt shows
// whether it has run. Such a request must not be run again: a SHUTDOWN would stop the new primary too.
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

// refuseRepeat closes a session instead of running a request that a lost primary may have run, and that no receipt
// shows.
func (c *Coverage) refuseRepeat(cl *session.Client) {
	c.unproven++
	if now := c.Engine.Now(); now >= c.warningMs {
		c.warningMs = now + warningEveryMs
		c.Log.Warn().Str("client", c.Engine.Front.ClientForLog(cl)).
			Msg("A kept session is closed, as a lost primary may have run its administrative command")
	}
	cl.CloseAfter = true
}
