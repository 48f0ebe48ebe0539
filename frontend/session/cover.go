package session

import "valkey/frontend/resp"

// Coverage is the part of a kept session that receipts need (docs/adr/0025-receipts.md). Positions count the bytes of
// its input since the handshake.
type Coverage struct {
	WaitMs int64 // This is keep.Terms.WaitMs. It is 0 for a session that takes no receipts.

	Cover   Cover   // It is nil unless the session is live, and each of its effects gets a receipt.
	Arrival Arrival // It is nil once the handshake is over.

	RequestStart, RequestEnd uint64 // The last request that the exclusive lock has run lies between these positions.
	MultiStart               uint64 // The open transaction, if there is one, begins here or on an earlier server.
	Doubtful                 uint64 // A lost server may have run the requests before this position.

	// Exposed says that a command which has blocked may have effects without a receipt. The next anchor ends that.
	Exposed bool

	Anchors uint32        // Earlier covers have sent so many.
	Spent   []resp.Shared // An earlier cover has kept these parts. The connection has to discard them.
}

// Cover makes the receipts and anchors of one session. Send and AppendAnchor run on the connection's loop, and need
// only the shared lock for a client that is Plain.
type Cover interface {
	// Begins precedes a command that is not declared as fast.
	Begins()
	// Finished follows each command that the exclusive lock runs, once its reply is in the client's writer.
	Finished()
	// Send sees all output before the connection does.
	Send(w *resp.Writer)
	// AppendAnchor ends a batch. It reports false if the session needs a checkpoint without an anchor instead.
	AppendAnchor(b []byte, taken uint64) (frames []byte, isDone bool)
	// Tend is called about once a second.
	Tend()
	// End ends the cover. The session cannot continue from its anchors any more.
	End()
}

// Arrival is a handshake that may have to wait for the server.
type Arrival interface {
	// Continue answers the greeting if that is due, on the connection's loop.
	Continue()
}

// Covered reports whether the client is a session with receipts. It outlasts a crash, so it may wait for one to end.
func (c *Client) Covered() bool { return c.Kept != nil && c.Kept.Cover != nil }

// Description says which state Front.KeptState has described.
type Description struct {
	settings settings
	multi    *Transaction // The state includes a part of this transaction, unless it is nil.
}

// Describe returns the description of the state that a kept session has now.
func (c *Client) Describe() Description { return Description{c.settings(), c.Multi} }

// Fits reports whether the session still has that state, but for commands that it has queued since.
func (d *Description) Fits(c *Client) bool {
	return (d.multi == nil || d.multi == c.Multi) && d.settings == c.settings()
}
