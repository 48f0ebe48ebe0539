package netloop

// Lender gives memory for a request whose argument of n bytes begins behind head bytes, so that the handler can keep
// the argument without a copy. The buffer has room for a little more. It returns nil if it has none to give. Neither it
// nor giveBack is called during the handler's Run.
type Lender func(head, n int) (buf []byte, giveBack func())

// loan is the memory of a query buffer that a Lender has given. The buffer begins with the request that it was taken
// for. Once that has run the memory may be the handler's, and is not written to any more.
type loan struct {
	buf      []byte
	giveBack func()
}

// borrow moves c's query buffer into a loan if a big argument has just begun to arrive.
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

// endLoan gives c's loan back and keeps what lies behind its first n bytes.
func (l *Loop) endLoan(c *Conn, n int) {
	rest := c.in[n:]
	giveBack := l.takeBuffer(c)
	if len(rest) > 0 {
		l.keep(c, rest)
	}
	giveBack()
}

// takeBuffer leaves c without its query buffer, which is a loan or a mapping, and returns what frees that.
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
