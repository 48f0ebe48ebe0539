package engine

import (
	"valkey/frontend/command"
	"valkey/store"
	"valkey/store/rdb"
)

// Copying a huge argument into fresh memory takes several times as long as copying it into resident memory, as the
// system has to supply every page. So a task makes that much memory resident in slices and frees it, and the command,
// which runs next, finds it.

const (
	// prefaultMin is the size of a request from which on that is done.
	prefaultMin = 16 << 20
	// prefaultStep is how many bytes a step makes resident.
	prefaultStep = 64 << 10
	// prefaultPage is the smallest page of any system.
	prefaultPage = 4 << 10
)

// prepareMemory gives a call another handler if the system has no memory for it, or if it should wait for a task.
func (e *Engine) prepareMemory(c *Call) {
	if e.limited && !e.affordable(c) {
		c.run = (*Call).Starved
		return
	}
	if c.Size < prefaultMin || !c.MayDefer() || c.waitsByItself() {
		return
	}
	n := e.demand(c.DB, c.Cmd, c.Argv)
	if n < prefaultMin || n > 2*c.Size { // the demand for other keys' elements is too rough an estimate
		return
	}
	if loan := e.Store.Borrow(0, n); loan != nil {
		c.run = func(c *Call) error {
			c.Defer(&prefaulting{store: e.Store, loan: loan, left: loan.Bytes()})
			return nil
		}
	}
}

// waitsByItself reports whether the handler may block its client, or defer to a task.
func (c *Call) waitsByItself() bool {
	const payloadAt = 3
	restores := isTop(c.Cmd, "restore") || isTop(c.Cmd, "restore-asking")
	return c.Cmd.Flags.Has(command.Blocking) || isTop(c.Cmd, "copy") ||
		restores && rdb.PayloadType(c.Argv[payloadAt]) != rdb.TypeString
}

// prefaulting is that task.
type prefaulting struct {
	store *store.Store
	loan  *store.Pinned // nil once it is freed
	left  []byte        // of the loan
}

// Step is Task's.
func (t *prefaulting) Step(int) (more bool) {
	n := min(len(t.left), prefaultStep)
	for at := 0; at < n; at += prefaultPage {
		t.left[at] = 0 // a write, since a hypervisor may supply the page only then
	}
	if t.left = t.left[n:]; len(t.left) == 0 {
		t.End()
	}
	return len(t.left) > 0
}

// End is Task's.
func (t *prefaulting) End() {
	if t.loan != nil {
		t.store.Unpin(t.loan)
		t.loan = nil
	}
}
