package engine

import "math"

// DrawCount reads argument i, how many elements a command is to draw by chance; below 0 the same one may come again.
// Without a limit on the client's output it refuses a reply that the machine could not hold: Valkey begins to write it,
// and answers nobody until it dies. For a client that is obeyed it draws no element twice: the reply is dropped.
func (c *Call) DrawCount(i int) (int64, error) {
	n, err := c.Int(i)
	switch limit := c.OutputLimit(c.Client).Hard; {
	case err != nil:
		return 0, err
	case n == math.MinInt64:
		return 0, ErrInt64
	case c.Client.Obeyed && !c.InScript():
		return max(n, -1), nil
	case (limit == 0 || c.InScript()) && n < -int64(c.stringMax)/drawnBytes:
		return 0, ErrRange
	}
	return n, nil
}

// Overflowing reports whether the client has been closed for the size of its output, or a script will be refused the
// reply. A handler whose reply can be many times larger than the data asks after each element, and then stops.
func (c *Call) Overflowing() bool {
	const step = 64 << 10 // of the reply, between two checks
	n := len(c.Reply.Buf) / step
	if n == 0 {
		return false
	}
	if c.InScript() {
		return c.script.overflows()
	}
	if n != c.replySteps {
		c.replySteps = n
		c.OutputGrew(c.Client)
	}
	return c.Client.CloseASAP
}
