package session

import "valkey/frontend/netloop/flow"

// Hold withholds a client's output from offset From in W.Buf on, until the replication stream is committed up to offset
// Mark.
type Hold struct {
	From int
	// To is the output offset at which the withheld reply ends, or OpenEnded if the hold is not for a single reply.
	To   int
	Mark int64
}

// OpenEnded is the value of Hold.To when the withheld output is not a single reply: keyspace events, MONITOR lines, or
// a command whose reply is switched off. No error can replace those, so the connection is closed if their write never
// commits.
const OpenEnded = -1

// Held describes the withheld part of a client's output. Strict mode appends holds and releases the oldest first; the
// code that sends the output adjusts their offsets.
type Held struct {
	// Holds are the ranges of output that still wait for their writes to be committed, sorted by From.
	Holds []Hold
	// Failed are the withheld ranges of output whose writes will never commit; each reply in them is replaced by
	// ErrUncommitted. In the output, they precede Holds.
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

// Owed reports whether the server owes the client an answer that will come soon: strict mode or a drain has delayed a
// reply or a command.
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
		// EOF on this connection cancels the slot import, so a waiting command to take over the slots must not run
		// afterwards.
		return flow.ForClient
	case b.Droppable, b.Kind == BlockKeys, b.Kind == BlockReplicas, b.Kind == BlockShutdown, b.Kind == BlockLibrary:
		return flow.ForClient
	}
	return flow.ForServer
}

// hangUpReporter is a Link that knows whether its peer has ended its input.
type hangUpReporter interface{ HasHungUp() bool }

// HasAbandonedWait reports whether the client has hung up during a wait that ends with it. Its command must not run,
// although its connection may stay open for earlier replies.
func (c *Client) HasAbandonedWait() bool {
	link, ok := c.Link.(hangUpReporter)
	return ok && link.HasHungUp() && c.Awaits() == flow.ForClient
}

// cutOffReporter is a Link that can tell that its peer is out of reach.
type cutOffReporter interface {
	IsCutOff() bool
	// IsSilent implies IsCutOff, but ends before the requests of a peer that has returned run.
	IsSilent() bool
}

// IsCutOff reports whether the client is a kept session whose front port cannot be reached now, and may be gone.
func (c *Client) IsCutOff() bool {
	link, ok := c.Link.(cutOffReporter)
	return ok && link.IsCutOff()
}
