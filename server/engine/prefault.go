package engine

import (
	"valkey/frontend/command"
	"valkey/store"
	"valkey/store/rdb"
)

// Copying a huge argument into fresh memory takes several times as long as copying it into resident memory, as every
// page faults. So a task first touches that much memory in slices and then frees it, and the command, which runs next,
// reuses the resident pages.

const (
	// prefaultMin is the smallest request, in bytes, for which memory is prefaulted.
	prefaultMin = 16 << 20
	// prefaultStep is how many bytes a step makes resident.
	prefaultStep = 64 << 10
	// prefaultPage is the smallest page size of any system.
	prefaultPage = 4 << 10
)

// prefault makes a huge request first wait for a task that faults in the memory which the request will need, if that is
// worthwhile. It does so by replacing the call's handler.
func (c *Call) prefault() {
	if !c.MayDefer() || c.waitsByItself() {
		return
	}
	n := c.engine.demand.of(c.DB, c.Cmd, c.Argv)
	// An estimate far above the request's size comes from other keys' elements, and is too rough to act on.
	if n < prefaultMin || n > 2*c.Size {
		return
	}
	if loan := c.Store.Borrow(0, n); loan != nil {
		c.run = func(c *Call) error {
			c.Defer(&prefaulting{store: c.Store, loan: loan, left: loan.Bytes()})
			return nil
		}
	}
}

// waitsByItself reports whether the handler may block its client, or defer to a task.
func (c *Call) waitsByItself() bool {
	const payloadAt = 3
	restores := c.Cmd.Is("restore") || c.Cmd.Is("restore-asking")
	return c.Cmd.Flags.Has(command.Blocking) || c.Cmd.Is("copy") ||
		restores && rdb.PayloadType(c.Argv[payloadAt]) != rdb.TypeString
}

// prefaulting is the task that makes memory resident, a slice at a time, before a huge request runs.
type prefaulting struct {
	store *store.Store
	// loan is the memory borrowed from the store. It is nil once the memory has been freed.
	loan *store.Pinned
	// left is the part of the borrowed memory that has yet to be made resident.
	left []byte
}

// Step implements waiting.Task.
func (t *prefaulting) Step(int) (more bool) {
	n := min(len(t.left), prefaultStep)
	for at := 0; at < n; at += prefaultPage {
		t.left[at] = 0 // Write, not read: a hypervisor may supply the page only on a write.
	}
	if t.left = t.left[n:]; len(t.left) == 0 {
		t.End()
	}
	return len(t.left) > 0
}

// End implements waiting.Task.
func (t *prefaulting) End() {
	if t.loan != nil {
		t.store.Repay(t.loan, len(t.left) == 0)
		t.loan = nil
	}
}
