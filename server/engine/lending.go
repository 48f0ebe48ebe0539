package engine

import "valkey/store"

// spareLoansMax is how many ended loans wait for reuse.
const spareLoansMax = 256

// loan is a value that a connection sends from the store.
type loan struct {
	pinned store.Pinned
	end    func() // It is made once, so that a reply does not allocate it.
}

// lend has the client's connection send a value from the store.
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

// takeLoan returns a loan that is not in use. The engine lock is held.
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
