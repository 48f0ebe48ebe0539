package engine

import "math"

// DrawCount parses argument i as the number of random elements to reply with; a negative count allows repetitions. If
// no output limit applies, it refuses a count whose reply the machine could not hold, which Valkey writes until it runs
// out of memory. For a replay client it limits a negative count to -1, because the reply is dropped.
func (c *Call) DrawCount(i int) (int64, error) {
	n, err := c.Int(i)
	switch limit := c.Front.OutputLimit(c.Client).Hard; {
	case err != nil:
		return 0, err
	case n == math.MinInt64:
		return 0, ErrInt64
	case c.Client.Replays && !c.isNested():
		return max(n, -1), nil
	case (limit == 0 || c.isNested()) && n < -int64(c.engine.stringMax)/drawnBytes:
		return 0, ErrRange
	}
	return n, nil
}

// Overflowing reports whether the client has been closed for the size of its output, or the reply will be refused. A
// handler whose reply can be many times larger than the data calls it after each element, and stops if it returns true.
func (c *Call) Overflowing() bool {
	const step = 64 << 10 // The reply grows by this many bytes between two checks.
	n := c.Reply.OwnLen() / step
	if n == 0 || c.Reply.Refused {
		return c.Reply.Refused
	}
	if c.isNested() {
		return c.nested.overflows()
	}
	c.needsExclusive()
	if n != c.engine.replySteps {
		c.engine.replySteps = n
		c.Front.OutputGrew(c.Client)
	}
	return c.Client.CloseASAP
}
