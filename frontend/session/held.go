package session

import "valkey/frontend/netloop/flow"

// Hold withholds a client's output from offset From in W.Buf on, until the replication stream is committed up to offset
// Mark.
type Hold struct {
	From int
	// To is the offset at which the one reply that depends on Mark ends, or OpenEnded.
	To   int
	Mark int64
}

// OpenEnded is the To of a hold that covers something other than one reply: keyspace events, MONITOR lines, or a
// command whose reply is switched off. No error can replace those, so the connection is closed if the hold fails.
const OpenEnded = -1

// Held describes the withheld part of a client's output. Strict mode appends holds and releases the oldest first; the
// code that sends the output adjusts their offsets.
type Held struct {
	// Holds are the pending holds, sorted by From.
	Holds []Hold
	// Failed are the holds that will never commit; each of their replies is replaced by ErrUncommitted. They precede
	// Holds.
	Failed []Hold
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

// Awaits returns why the client's further commands must wait, or flow.NotHeld. A kind of wait that is not listed here
// counts as flow.ForServer, so that a newly added kind drops no command.
func (c *Client) Awaits() flow.Hold {
	switch b := c.Block; {
	case c.HasLeft():
		return flow.ForClient
	case b == nil && c.HoldsTooMuch():
		return flow.ForServer
	case b == nil:
		return flow.NotHeld
	case c.SlotLink == SlotImport:
		// EOF on this connection cancels the import, so a waiting takeover must not run afterwards.
		return flow.ForClient
	case b.Kind == BlockKeys, b.Kind == BlockReplicas, b.Kind == BlockShutdown, b.Kind == BlockLibrary:
		return flow.ForClient
	case b.Droppable:
		return flow.ForPause
	}
	return flow.ForServer
}
