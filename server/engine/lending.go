package engine

import "valkey/store"

// spareLoansMax is the maximum number of finished loans that are kept for reuse.
const spareLoansMax = 256

// loan pins a value while a connection sends it straight from the store, without a copy.
type loan struct {
	pinned store.Pinned
	// end releases the loan. The closure is made once, so that a reply does not allocate.
	end func()
}

// lend replies with the bytes from..to of the string en without copying them, and reports whether that was possible.
func (c *Call) lend(en store.Entry, from, to int) bool {
	if c.Reply != &c.Client.W || !isSent(c.Client) {
		return false
	}
	c.needsExclusive()
	e := c.engine
	l := e.takeLoan()
	if !e.Store.PinAs(&l.pinned, en, nil) {
		e.spareLoans = append(e.spareLoans, l)
		return false
	}
	c.Reply.BulkShared(l.pinned.Bytes()[from:to], l.end)
	return true
}

// takeLoan returns an unused [loan], recycled if possible. The engine lock is held.
func (e *Engine) takeLoan() *loan {
	if last := len(e.spareLoans) - 1; last >= 0 {
		l := e.spareLoans[last]
		e.spareLoans = e.spareLoans[:last]
		return l
	}
	l := new(loan)
	l.end = func() {
		e.Lock()
		defer e.Unlock()
		e.Store.Unpin(&l.pinned)
		if len(e.spareLoans) < spareLoansMax {
			e.spareLoans = append(e.spareLoans, l)
		}
	}
	return l
}
