package session

// Hold keeps a client's replies from W.Buf[From] on in W, until the replication stream is committed up to Mark.
type Hold struct {
	From int
	Mark int64
}

// Held is what strict mode keeps back of a client's output. The engine adds holds and releases them from the front;
// whoever sends the output moves From along.
type Held struct {
	Holds  []Hold // by From, ascending
	Failed error  // takes the place of the first held reply, and ends the connection; no hold is released any more
}

// heldBytesMax is how much output a client may have held before its further commands wait.
const heldBytesMax = 1 << 20

// Holding reports whether output is kept back.
func (c *Client) Holding() bool { return len(c.Held.Holds) > 0 }

// HoldsTooMuch reports whether the client's commands have to wait until output is released.
func (c *Client) HoldsTooMuch() bool { return c.Holding() && c.W.Len() > heldBytesMax }
