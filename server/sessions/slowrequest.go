package sessions

import (
	"encoding/hex"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/sessions/receipts"
)

// slowRequest is the request that last kept a primary busy until it was replaced. Its front port sends it again like
// any other that has not run, and this server answers it with an error.
type slowRequest struct {
	keep.SlowRequest
	// client is the slow request's session from its arrival until the request is answered, and otherwise nil.
	client *session.Client
	// refusing is set while client is not nil.
	refusing state.Set
}

// noteSlowRequest is called on promotion, with what the former primary's beats have reported.
func (c *Protector) noteSlowRequest(slow keep.SlowRequest) {
	key, err := hex.DecodeString(slow.Session)
	if err != nil || len(key) != len(receipts.Key{}) || !c.isLeading() {
		return
	}
	c.Log.Warn().Msg("A command of a kept session has kept the former primary busy until it was replaced, " +
		"and is not run again")
	if slow.Request == 0 { // Any request of the session may be the one, so the session has to close.
		c.message.Condemn(receipts.Key(key), c.Engine.History.Offset())
		return
	}
	slow.Call = keep.SlowCall{} // Replicas of any release get the rest.
	c.slowRequest.SlowRequest = slow
}

// blame marks the slow request among the requests that the recovered session cl is about to send again, if it is one of
// them.
func (c *Protector) blame(r *recovery, cl *session.Client) {
	slow, kept := &c.slowRequest, cl.Kept
	if slow.Session != hex.EncodeToString(r.key[:]) {
		return
	}
	// The session's input here begins with its blocked request, and lacks what has been answered.
	end, answered := slow.Request+r.question.Waiting, r.question.Taken+r.found.Ran
	kept.SlowFirst = end - min(end, answered)
	kept.SlowLast = kept.SlowFirst
	if slow.Onward {
		kept.SlowLast = kept.Doubtful
	}
	slow.client = cl
	c.Engine.States.Set(slow.refusing, true)
}

// followSlowRequest disarms refuseTooSlow once the slow request is answered, since reads cannot run in parallel
// meanwhile.
func (c *Protector) followSlowRequest() {
	cl := c.slowRequest.client
	if cl != nil && (cl.CloseASAP || cl.Kept == nil || cl.Kept.RequestEnd >= cl.Kept.SlowLast) {
		c.slowRequest.client = nil
		c.Engine.States.Set(c.slowRequest.refusing, false)
	}
}

// refuseTooSlow is the admission check that answers a slow request or a repeated slow call. A transaction is refused as
// a whole, at its EXEC.
func (c *Protector) refuseTooSlow(call *engine.Call) engine.Verdict {
	if isSlowRequest(call) || c.slowCalls.refuses(call) {
		return engine.Refuse(errTooSlow)
	}
	return engine.Proceed()
}

func isSlowRequest(c *engine.Call) bool {
	kept := c.Client.Kept
	isBlamed := kept != nil && kept.RequestEnd >= max(kept.SlowFirst, 1) && kept.RequestEnd <= kept.SlowLast
	return isBlamed && !c.Queueing() && !c.Cmd.Flags.Has(command.Fast)
}
