package netloop

// Lender provides the query buffer for a request with a big argument, so that the handler can keep the argument without
// copying it. The argument has n bytes and starts at offset head; buf must be a little longer than that, or nil if
// there is no memory to lend. Neither the Lender nor giveBack is called during the handler's Run.
type Lender func(head, n int) (buf []byte, giveBack func())

// loan is a query buffer provided by a Lender. It begins with the request for which it was borrowed. Once that request
// has run, the handler may own the memory, so the loop must not write to it any more.
type loan struct {
	buf      []byte
	giveBack func()
}

// borrow moves c's query buffer into memory borrowed from the handler (a loan) if a big argument has just begun to
// arrive.
func (l *Loop) borrow(c *Conn) {
	if c.loan != nil || l.server.lend == nil || c.parser.Awaited() < loanMin || c.queued() > readBigMax {
		return
	}
	buf, giveBack := l.server.lend(c.parser.Parsed(), c.parser.Awaited())
	if buf == nil {
		return
	}
	n := copy(buf, c.in[c.start:])
	c.in, c.start = c.in[:0], 0
	l.resize(c, 0)
	c.in, c.loan = buf[:n:n], &loan{buf, giveBack}
}

// endLoan returns c's loan to the Lender, after copying the input beyond its first n bytes to an ordinary query buffer.
func (l *Loop) endLoan(c *Conn, n int) {
	rest := c.in[n:]
	giveBack := l.takeBuffer(c)
	if len(rest) > 0 {
		l.keep(c, rest)
	}
	giveBack()
}

// takeBuffer detaches c's query buffer, which must be a loan or an mmap region, and returns the function that frees it.
func (l *Loop) takeBuffer(c *Conn) (free func()) {
	mapping := c.in[:cap(c.in)]
	free = func() { unmap(mapping) }
	if c.loan != nil {
		free = c.loan.giveBack
	}
	c.in = nil
	c.start = 0
	c.loan = nil
	c.mapped = false
	l.resize(c, 0)
	return free
}
