package session

import "valkey/frontend/resp"

// Coverage is the state that a kept session needs for receipts, the replicated records that let it survive a crash of
// the primary (docs/adr/0025-receipts.md). Positions are byte offsets in the session's input since the handshake.
type Coverage struct {
	// WaitMs is keep.Terms.WaitMs, or 0 for a session that does not support receipts.
	WaitMs int64

	// Cover is non-nil while the session is live and each of its writes gets a receipt.
	Cover Cover
	// Arrival is the pending handshake, or nil once that is over.
	Arrival Arrival

	// RequestStart and RequestEnd delimit the last request that ran under the exclusive lock.
	RequestStart, RequestEnd uint64
	// MultiStart is the position at which the open transaction, if any, begins, unless it began on an earlier server.
	MultiStart uint64
	// Doubtful is the position up to which a lost server may already have run the requests.
	Doubtful uint64

	// Exposed says that a blocked command may have had effects without a receipt. The next anchor clears it.
	Exposed bool

	// Anchors is the number of anchors that the session's earlier Covers have sent.
	Anchors uint32
	// Spent holds the reply parts that an earlier Cover retained, and that the connection must release.
	Spent []resp.Shared
}

// Cover writes the receipts and anchors (recovery points) of one session. Send and AppendAnchor run on the connection's
// loop, and need only the shared lock for a client that is Plain.
type Cover interface {
	// Begins is called before a command that is not declared as fast.
	Begins()
	// Finished is called after each command that runs under the exclusive lock, once its reply is in the client's writer.
	Finished()
	// Send is called with all output before it goes to the connection.
	Send(w *resp.Writer)
	// AppendAnchor appends the frames that end a batch to b. isDone is false if the session needs a checkpoint without an
	// anchor instead.
	AppendAnchor(b []byte, taken uint64) (frames []byte, isDone bool)
	// Tend is called about once a second.
	Tend()
	// End stops covering the session, which can then no longer recover from its anchors.
	End()
}

// Arrival is a handshake that may have to wait for the server.
type Arrival interface {
	// Continue answers the session's greeting if the server is now ready to. It runs on the connection's loop.
	Continue()
}

// Covered reports whether the client is a kept session with receipts. Such a session survives a crash, so its commands
// may wait for a failover instead of failing.
func (c *Client) Covered() bool { return c.Kept != nil && c.Kept.Cover != nil }

// Description identifies the state that Front.KeptState has encoded, so that Fits can detect a change.
type Description struct {
	settings settings
	// multi is the open transaction, of which the state includes a prefix, or nil.
	multi *Transaction
}

// Describe returns the Description of a kept session's current state.
func (c *Client) Describe() Description { return Description{c.settings(), c.Multi} }

// Fits reports whether the session still has the described state, apart from commands that it has queued since.
func (d *Description) Fits(c *Client) bool {
	return (d.multi == nil || d.multi == c.Multi) && d.settings == c.settings()
}
