package session

import "slices"

// The kernel ends a process that exceeds its limit, whatever maxmemory-clients says. So whenever clients have grown by
// a step, the server asks whether it still has a margin, and otherwise closes the largest of them.

// Budget is what the server knows of the process's memory.
type Budget interface {
	// HasMargin reports whether margin more bytes may become resident, after clients have taken some.
	HasMargin(taken, margin int) bool
	// Abandoned returns the bytes of the values that only replies still hold.
	Abandoned() int
}

const (
	// guardStep is by how many bytes clients may grow between two checks, and guardMargin how many must be free at each.
	guardStep   = 1 << 20
	guardMargin = 4 * guardStep
	// guardPeriodMs is the longest time between two checks.
	guardPeriodMs = 1000

	// Replies leave the heap once a client has stowClientMin bytes unsent, or all clients stowAllMin. Less than that
	// mostly waits only for the end of the round, in buffers that are reused.
	stowClientMin = 1 << 20
	stowAllMin    = 8 << 20
	// stowMin is the shortest output that is worth it. The link packs shorter ones together.
	stowMin = 4 << 10
)

// GuardMemory checks the process's margin if clients have grown by a step. No command may be running.
func (f *Front) GuardMemory() {
	if f.Budget != nil && f.hasGrown() {
		f.checkMargin()
	}
}

// guardAtRest checks the margin once a second while clients hold enough to matter, as the data may have grown instead.
func (f *Front) guardAtRest() {
	due := f.Budget != nil && f.Now().MsSince(f.memory.checked) >= guardPeriodMs
	if due && f.ClientMemory()+f.Budget.Abandoned() >= guardMargin {
		f.checkMargin()
	}
}

// hasGrown reports whether clients have taken a step more since the last check. What others have let go meanwhile is
// not set against that, as it may still be resident.
func (f *Front) hasGrown() bool {
	m := &f.memory
	shared := m.waits + int(m.messages.Load()) + f.Budget.Abandoned()
	m.grown += max(shared-m.shared, 0)
	m.shared = shared
	return m.grown >= guardStep
}

func (f *Front) checkMargin() {
	taken := max(f.memory.grown, guardStep)
	f.memory.grown, f.memory.checked = 0, f.Now()
	switch {
	case f.Budget.HasMargin(taken, guardMargin):
	case f.awaitsClosing():
		f.memory.short = true
	case !f.closeLargest(false):
		f.closeLargest(true)
	}
}

// awaitsClosing reports whether a client that was closed for memory still has its connection, and so its memory.
func (f *Front) awaitsClosing() bool {
	f.memory.closed = slices.DeleteFunc(f.memory.closed, func(id uint64) bool { return f.Clients.ByID(id) == nil })
	return len(f.memory.closed) > 0
}

// NoteRefusal records that a client was refused memory. Another client may be the cause, so the next batch begins with
// a check of the margin.
func (f *Front) NoteRefusal() { f.memory.short, f.memory.refused = true, true }

// ShortOfMemory reports whether the batch should leave its other commands to the next one. What closed clients and
// refused replies hold is freed only between two batches.
func (f *Front) ShortOfMemory() bool { return f.memory.short }

// RelieveShortage begins a batch of clients' commands.
func (f *Front) RelieveShortage() {
	if f.memory.refused {
		f.checkMargin()
	}
	f.memory.short, f.memory.refused = false, false
}

// closeLargest closes clients until that frees the margin, and reports whether it has. If all of them together hold
// less, they are not the cause, and stay.
func (f *Front) closeLargest(evenNoEvict bool) bool {
	var holders []*Client
	total := 0
	for c := range f.Clients.All {
		f.AccountMemory(c)
		if c.mayBeClosedForMemory() && (evenNoEvict || !c.NoEvict) && f.freedBy(c) > 0 {
			holders, total = append(holders, c), total+f.freedBy(c)
		}
	}
	if total < guardMargin {
		return false
	}
	slices.SortFunc(holders, func(a, b *Client) int { return f.freedBy(b) - f.freedBy(a) })
	for freed := 0; freed < guardMargin && len(holders) > 0; holders = holders[1:] {
		freed += f.freedBy(holders[0])
		f.CloseForMemory(holders[0])
	}
	return true
}

// mayBeClosedForMemory is false for the links between servers, which have limits of their own.
func (c *Client) mayBeClosedForMemory() bool {
	return !c.CloseASAP && c.Link != nil && (c.Class() == ClassNormal || c.Class() == ClassPubSub)
}

// freedBy estimates what closing a client frees beyond an idle connection, as of its last accounting.
func (f *Front) freedBy(c *Client) int {
	n := c.Memory - clientBaseBytes - c.ReplyCapacity
	if shared := f.Budget.Abandoned() + int(f.memory.messages.Load()); shared < c.lent {
		n -= c.lent - shared // the rest stays in the data set
	}
	if c.Block != nil {
		n += c.Block.KeyBytes
	}
	return n
}

// CloseForMemory closes a client because the process is about to reach its limit.
func (f *Front) CloseForMemory(c *Client) {
	f.Host.Log(LogWarning, "Closing a client, as the system lets the process have no more memory",
		LogText("client", f.ClientForLog(c)))
	f.Stats.EvictedClients++
	f.memory.short, f.memory.closed = true, append(f.memory.closed, c.ID)
	f.memory.drop(c)
	c.Kill()
}

// Stow precedes the handing over of a client's replies to its link. If they are likely to wait, it moves them out of
// W.Buf into parts, and reports true. A client is closed if there is no memory for that.
func (f *Front) Stow(c *Client) bool {
	w := &c.W
	if len(w.Buf) < stowMin && (len(w.Shared) == 0 || len(w.Buf) == 0 || cap(w.Buf) < replyBufferMax) {
		return false
	}
	if f.Budget == nil {
		f.memory.unguarded += len(w.Buf)
		return false
	}
	if !c.mayBeClosedForMemory() {
		return false
	}
	if f.memory.output < stowAllMin && c.Link.Unsent().Bytes < stowClientMin {
		_, own := w.Outside()
		return own > 0 && w.Stow() // The rest of a long reply would keep all of W.Buf from being reused.
	}
	f.AccountMemory(c)
	f.GuardMemory()
	if !c.CloseASAP && !w.Stow() {
		f.CloseForMemory(c)
	}
	return !c.CloseASAP
}
