package sessions

import (
	"encoding/hex"

	"valkey/frontend/command"
	"valkey/frontend/keep"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/sessions/receipts"
)

// hog is the request that last kept a primary busy until it was replaced. Its front port sends it again like any other
// that has not run, and this server answers it with an error.
type hog struct {
	keep.Hog
	// client is the hog's session from its arrival until the request is answered, and otherwise nil.
	client *session.Client
	// refusing is set while client is not nil.
	refusing state.Set
}

// noteHog is called on promotion, with what the former primary's beats have reported.
func (c *Protector) noteHog(h keep.Hog) {
	key, err := hex.DecodeString(h.Session)
	if err != nil || len(key) != len(receipts.Key{}) || !c.isLeading() {
		return
	}
	c.Log.Warn().Msg("A command of a kept session has kept the former primary busy until it was replaced, " +
		"and is not run again")
	if h.Request == 0 { // Any request of the session may be the one, so the session has to close.
		c.message.Condemn(receipts.Key(key), c.Engine.History.Offset())
		return
	}
	h.Call = keep.SlowCall{} // Replicas of any release get the rest.
	c.hog.Hog = h
}

// blame marks the hog among the requests that the recovered session cl is about to send again, if it is one of them.
func (c *Protector) blame(r *recovery, cl *session.Client) {
	h, kept := &c.hog, cl.Kept
	if h.Session != hex.EncodeToString(r.key[:]) {
		return
	}
	// The session's input here begins with its blocked request, and lacks what has been answered.
	end, answered := h.Request+r.question.Waiting, r.question.Taken+r.found.Ran
	kept.HogFirst = end - min(end, answered)
	kept.HogLast = kept.HogFirst
	if h.Onward {
		kept.HogLast = kept.Doubtful
	}
	h.client = cl
	c.Engine.States.Set(h.refusing, true)
}

// followHog disarms refuseTooSlow once the hog is answered, since reads cannot run in parallel meanwhile.
func (c *Protector) followHog() {
	if cl := c.hog.client; cl != nil && (cl.CloseASAP || cl.Kept == nil || cl.Kept.RequestEnd >= cl.Kept.HogLast) {
		c.hog.client = nil
		c.Engine.States.Set(c.hog.refusing, false)
	}
}

// refuseTooSlow is the admission check that answers a hog or a repeated slow call. A transaction is refused as a whole,
// at its EXEC.
func (c *Protector) refuseTooSlow(call *engine.Call) engine.Verdict {
	if isHog(call) || c.slowCalls.refuses(call) {
		return engine.Refuse(errTooSlow)
	}
	return engine.Proceed()
}

func isHog(c *engine.Call) bool {
	kept := c.Client.Kept
	isBlamed := kept != nil && kept.RequestEnd >= max(kept.HogFirst, 1) && kept.RequestEnd <= kept.HogLast
	return isBlamed && !c.Queueing() && !c.Cmd.Flags.Has(command.Fast)
}
