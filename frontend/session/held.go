package session

import "valkey/frontend/netloop/flow"

// Hold keeps a client's output from W.Buf[From] on in W, until the replication stream is committed up to Mark.
type Hold struct {
	From int
	To   int // the end of the one reply that depends on Mark, or OpenEnded
	Mark int64
}

// OpenEnded is the To of a hold that is not about one reply: it covers keyspace events, MONITOR's lines, or a command
// whose reply is switched off. No error can stand in for those, so the connection ends if the hold fails.
const OpenEnded = -1

// Held is what the server keeps back of a client's output. Strict mode adds holds and releases them from the front; the
// code that sends the output moves their positions along.
type Held struct {
	Holds  []Hold // by From, ascending
	Failed []Hold // never committed: each reply is sent as ErrUncommitted. They precede Holds
	drain  drain
}

// heldBytesMax is how much output a client may have held before its further commands wait.
const heldBytesMax = 1 << 20

// Holding reports whether output waits for a commit.
func (c *Client) Holding() bool { return len(c.Held.Holds) > 0 }

// HoldsTooMuch reports whether the client's commands have to wait until output is released.
func (c *Client) HoldsTooMuch() bool { return c.Holding() && c.W.Len() > heldBytesMax }

// Withholding reports whether any of the output cannot be sent as it is.
func (c *Client) Withholding() bool { return c.Holding() || len(c.Held.Failed) > 0 || c.Draining() }

// Owed reports whether strict mode or a drain has put off a reply or a command, and will answer soon.
func (c *Client) Owed() bool { return c.Withholding() || c.Block != nil && c.Block.Strict }

// Awaits returns the reason for which the client's further commands wait, or flow.NotHeld. A kind of wait that is not
// listed here counts as the server's own, so that a new one loses no command.
func (c *Client) Awaits() flow.Hold {
	switch b := c.Block; {
	case c.HasLeft():
		return flow.ForClient
	case b == nil && c.HoldsTooMuch():
		return flow.ForServer
	case b == nil:
		return flow.NotHeld
	case c.SlotLink == SlotImport: // The end of this link cancels the import, and a takeover must not follow late.
		return flow.ForClient
	case b.Kind == BlockKeys, b.Kind == BlockReplicas, b.Kind == BlockShutdown, b.Kind == BlockLibrary:
		return flow.ForClient
	case b.Droppable:
		return flow.ForPause
	}
	return flow.ForServer
}
