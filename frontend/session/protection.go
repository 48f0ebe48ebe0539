package session

import "valkey/frontend/resp"

// RecoveryState is the state that a kept session needs for receipts, the replicated records that let it survive a crash
// of the primary (docs/adr/0025-receipts.md). Positions are byte offsets in the session's input since the handshake.
type RecoveryState struct {
	// WaitMs is how long a request may wait for a primary that can serve it (keep.Terms.WaitMs). It is 0 for a session
	// that does not support crash recovery.
	WaitMs int64
	// TakesDeltas is keep.Terms.Deltas.
	TakesDeltas     bool
	SubscriptionLog SubscriptionLog
	// ExemptBytes is how much of the unsent output may be the list of the subscriptions, on its way to the front port.
	// The client has not asked for it, so it does not count for the output limit.
	ExemptBytes int

	// Protection is non-nil while the session is live and can survive a crash, because each of its writes gets a receipt:
	// a replicated record that the request has run.
	Protection Protection
	// Arrival is the front port's handshake for this session while it waits for an answer, and nil afterwards.
	Arrival Arrival

	// RequestStart and RequestEnd are the byte offsets, in the session's input, of the last request that ran under the
	// exclusive lock.
	RequestStart, RequestEnd uint64
	// MultiStart is the byte offset in the session's input at which the open transaction, if any, begins, unless it began
	// on an earlier server.
	MultiStart uint64
	// Doubtful is the byte offset in the session's input up to which a crashed or unreachable primary may already have run
	// the requests.
	Doubtful uint64
	// SlowFirst and SlowLast bound the ends of the requests that have kept the former primary busy until it was replaced.
	SlowFirst, SlowLast uint64

	// Exposed says that a blocked command may have had effects that no receipt (replicated record of the session's
	// progress) reports. The session's next recovery point clears it.
	Exposed bool
	// Sources are those whose local messages the session gets, as of its last receipt or recovery point. It is 0 without
	// Protection.
	Sources Sources

	// RecoveryPoints is the number of recovery points that the session's earlier [Protection] values have sent to the
	// front port.
	RecoveryPoints uint32
	// Spent holds shared reply buffers that an earlier [Protection] retained and no longer needs. The connection must
	// release them.
	Spent []resp.Shared
}

// Protection writes the receipts and recovery points of one session. Send and AppendRecoveryPoint run on the
// connection's loop, and need only the shared lock for a client that is Plain.
type Protection interface {
	// Begins is called before a command that is not declared as fast.
	Begins()
	// Finished is called after each command that runs under the exclusive lock, once its reply is in the client's writer.
	Finished()
	// Send is called with all output before it goes to the connection.
	Send(w *resp.Writer)
	// AppendRecoveryPoint appends to b the frames that end a batch, normally with a recovery point. isDone is false if the
	// caller must instead send a plain progress report.
	AppendRecoveryPoint(b []byte, taken uint64) (frames []byte, isDone bool)
	// Tend is called about once a second.
	Tend()
	// End stops the session's crash protection. It can then no longer recover from the recovery points that it was sent.
	End()
}

// Arrival is the handshake of a kept session that is arriving from a front port. It may have to wait until the server
// is ready.
type Arrival interface {
	// Continue answers the session's greeting if the server is now ready to. It runs on the connection's loop.
	Continue()
}

// CrashProtected reports whether the client is a front port's session whose progress is replicated (as receipts). Such
// a session survives a crash, so its commands may wait for a failover instead of failing.
func (c *Client) CrashProtected() bool { return c.Kept != nil && c.Kept.Protection != nil }

// Description summarizes a session's state at the time when Front.KeptState encoded it, so that Fits can tell whether
// that encoding is out of date.
type Description struct {
	settings settings
	// multi is the open transaction, or nil. The encoded state has only the commands that were queued by then.
	multi *Transaction
}

// Describe returns the Description of a kept session's current state.
func (c *Client) Describe() Description { return Description{c.settings(), c.Multi} }

// Fits reports whether the session still has the described state, apart from commands that it has queued since.
func (d *Description) Fits(c *Client) bool {
	return (d.multi == nil || d.multi == c.Multi) && d.settings == c.settings()
}
